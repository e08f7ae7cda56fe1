package io.rutile.verify.cluster;

import io.rutile.proto.kvrpcpb.APIVersion;

/**
 * The part of the {@link io.rutile.verify.pairs.PairTable} that a run may use. TiKV's stores refuse
 * none of the pairs that Rutile's refuse, and keep no record of changes that streams cannot
 * deliver. So beside them a run has either streams or changes of whole tables, GC never passes a
 * reader, and API V1 does not mix raw and transactional keys.
 */
public enum Coverage {
  ALL,

  /** With TiKV: no flashback, import, restore in place or range deletion. */
  STREAMS,

  /** With TiKV: no feed, watch, incremental backup or log backup. */
  TABLE_CHANGES;

  boolean hasStreams() {
    return this != TABLE_CHANGES;
  }

  boolean hasTableChanges() {
    return this != STREAMS;
  }

  boolean hasRefusals() {
    return this == ALL;
  }

  boolean allows(Layout layout) {
    return this == ALL || layout.api() != APIVersion.V1 || layout.rawTables().isEmpty();
  }
}
