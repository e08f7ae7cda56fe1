package io.rutile.verify.cluster;

import io.rutile.proto.kvrpcpb.APIVersion;

/**
 * The subset of the {@link io.rutile.verify.pairs.PairTable} (combinations of a data change and a
 * read path) that a run may use. TiKV stores do not reject the unsupported combinations that Rutile
 * rejects, and keep no record of changes that streams cannot deliver. So a run with TiKV stores has
 * either change streams or whole-table operations, never lets GC pass a reader, and does not mix
 * raw and transactional keys in API V1.
 */
public enum Coverage {
  ALL,

  /** With TiKV: no flashback, import, restore in place or range deletion of transactional keys. */
  STREAMS,

  /** With TiKV: no feed, watch, incremental backup or log backup. */
  TABLE_CHANGES;

  boolean hasTikv() {
    return this != ALL;
  }

  boolean hasStreams() {
    return this != TABLE_CHANGES;
  }

  boolean hasTableChanges() {
    return this != STREAMS;
  }

  boolean expectsRejections() {
    return this == ALL;
  }

  boolean allows(Layout layout) {
    return this == ALL || layout.api() != APIVersion.V1 || layout.rawTables().isEmpty();
  }
}
