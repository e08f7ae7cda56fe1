package io.rutile.txn.record;

/**
 * A hint in a Lock or Rollback record that points to the newest Put or Delete below it, so that
 * readers can skip a run of such records. Encoded as (timestamp, versions): (0, 0) is unknown, (0,
 * above 0) means that there is no value, and otherwise they are its commit_ts and its distance in
 * versions.
 */
public sealed interface LastChange {
  LastChange UNKNOWN = new Unknown();
  LastChange NOT_EXIST = new NotExist();

  /** No hint; readers step through the versions. */
  record Unknown() implements LastChange {
    @Override
    public long timestampPart() {
      return 0;
    }

    @Override
    public long versionsPart() {
      return 0;
    }
  }

  /** There is no Put or Delete below. */
  record NotExist() implements LastChange {
    @Override
    public long timestampPart() {
      return 0;
    }

    @Override
    public long versionsPart() {
      return 1;
    }
  }

  /**
   * The newest Put or Delete below.
   *
   * @param timestamp the commit_ts of that Put or Delete
   * @param versions number of versions from the record that carries this to that one, at least 1
   */
  record Exist(long timestamp, long versions) implements LastChange {
    @Override
    public long timestampPart() {
      return timestamp();
    }

    @Override
    public long versionsPart() {
      return versions();
    }
  }

  static LastChange ofParts(long timestamp, long versions) {
    if (timestamp != 0) {
      return new Exist(timestamp, versions);
    }
    return versions == 0 ? UNKNOWN : NOT_EXIST;
  }

  /** The timestamp of the encoded form. */
  long timestampPart();

  /** The version count of the encoded form. */
  long versionsPart();
}
