package io.rutile.txn.record;

/**
 * A hint in a Lock or Rollback record that points to the key's latest earlier Put or Delete, so
 * that readers can skip a run of Lock and Rollback records. It is encoded as a pair (timestamp,
 * versions). (0, 0) means unknown, and (0, n) with n above 0 means that the key has no value.
 * Otherwise the pair is the commit_ts of the Put or Delete and its distance in versions.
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

  /** The key has no earlier Put or Delete. TiKV also writes this hint after a Delete. */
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
   * Points to the latest earlier Put or Delete.
   *
   * @param timestamp the commit_ts of that Put or Delete
   * @param versions the distance in versions from the record with this hint to that Put or Delete;
   *     at least 1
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
