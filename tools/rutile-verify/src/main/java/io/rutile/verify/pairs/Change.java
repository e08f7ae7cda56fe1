package io.rutile.verify.pairs;

import java.util.List;

/** A way to change data. Each constant is a row of the {@link PairTable}. */
public enum Change {
  TWO_PHASE_COMMIT(
      "two-phase commit",
      Kind.COMMIT,
      "KvPrewrite KvCommit KvBatchRollback KvCleanup KvCheckTxnStatus KvResolveLock"),
  ASYNC_COMMIT("async commit", Kind.COMMIT, "KvPrewrite KvCheckSecondaryLocks"),
  ONE_PHASE_COMMIT("one-phase commit", Kind.COMMIT, "KvPrewrite"),
  PESSIMISTIC("pessimistic transaction", Kind.COMMIT, "KvPessimisticLock KVPessimisticRollback"),
  SHARED_LOCK("shared lock", Kind.COMMIT, "KvPessimisticLock"),
  PIPELINED("pipelined transaction", Kind.COMMIT, "KvFlush BroadcastTxnStatus"),
  LARGE_TRANSACTION("large transaction", Kind.COMMIT, "KvTxnHeartBeat"),
  FLASHBACK("flashback", Kind.COMMIT, "KvPrepareFlashbackToVersion KvFlashbackToVersion"),
  RAW_WRITE(
      "raw write (API V1, V1TTL)",
      Kind.RAW,
      "RawPut RawBatchPut RawDelete RawBatchDelete RawCompareAndSwap"),
  RAW_TTL_WRITE("raw write with a TTL (API V1TTL)", Kind.RAW, "RawPut RawBatchPut"),
  RAW_V2_WRITE("raw write (API V2)", Kind.RAW, "RawPut RawBatchPut RawDelete RawBatchDelete"),
  RAW_V2_TTL_WRITE("raw write with a TTL (API V2)", Kind.RAW, "RawPut RawBatchPut"),
  RAW_DELETE_RANGE("`RawDeleteRange`", Kind.RAW, "RawDeleteRange"),
  RAW_INGEST("raw SST ingest", Kind.RAW, "RawWrite Ingest MultiIngest"),
  INGEST("SST ingest", Kind.BULK, "Write Upload Ingest MultiIngest"),
  RESTORE("restore", Kind.BULK, "Download MultiIngest Apply"),
  DELETE_RANGE("`DeleteRange`", Kind.BULK, "KvDeleteRange"),
  DESTROY_RANGE("`UnsafeDestroyRange`", Kind.BULK, "UnsafeDestroyRange"),
  DROP_TABLE("`UnsafeDestroyRange` of a TiDB table", Kind.BULK, "UnsafeDestroyRange"),
  UNSAFE_RECOVERY("unsafe recovery", Kind.BULK, ""),
  GC("GC", Kind.GC, ""),
  GC_PAST_READER("GC past the reader's timestamp", Kind.GC, "");

  /** How a change relates to timestamps. */
  public enum Kind {
    /** Takes effect at one commit ts. */
    COMMIT,
    /** Changes raw keys, at some point between its request and its response. */
    RAW,
    /** Bypasses transactions, and takes effect region by region. */
    BULK,
    /** Changes no snapshot at or above the safe point. */
    GC
  }

  private final String title;
  private final Kind kind;
  private final String rpcs;

  Change(String title, Kind kind, String rpcs) {
    this.title = title;
    this.kind = kind;
    this.rpcs = rpcs;
  }

  /** The name used in the reference page. */
  public String title() {
    return title;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the store RPCs that make this change. */
  public List<String> rpcs() {
    return rpcs.isEmpty() ? List.of() : List.of(rpcs.split(" "));
  }

  /** Whether this change can remove versions that were committed before it. */
  public boolean erases() {
    return this == DELETE_RANGE
        || this == DESTROY_RANGE
        || this == DROP_TABLE
        || this == RAW_DELETE_RANGE
        || this == UNSAFE_RECOVERY;
  }
}
