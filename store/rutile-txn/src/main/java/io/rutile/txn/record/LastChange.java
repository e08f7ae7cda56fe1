package io.rutile.txn.record;

/**
 * Where the newest value below a Lock or Rollback record is, so that readers can jump over a run of
 * such records. Encoded as (timestamp, versions): (0, 0) is unknown, (0, above 0) says there is no
 * value at all, otherwise the commit_ts of the value and how many versions lie between.
 */
public sealed interface LastChange {
  LastChange UNKNOWN = new Unknown();
  LastChange NOT_EXIST = new NotExist();

  /** Nobody looked; readers go version by version. */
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

  /** No Put or Delete lies below. */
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
   * @param timestamp its commit_ts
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

  /** First encoded part. */
  long timestampPart();

  /** Second encoded part. */
  long versionsPart();
}
