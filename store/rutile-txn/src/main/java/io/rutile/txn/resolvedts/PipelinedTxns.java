package io.rutile.txn.resolvedts;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.TxnStatus;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The status that clients broadcast for their pipelined transactions. Such a transaction may run
 * for hours. To keep its locks from holding back the resolved ts all that time, its client keeps
 * raising the primary's min_commit_ts and notifying every store. The {@value #MAX_TXNS} most
 * recently updated transactions are kept. Thread-safe.
 */
public final class PipelinedTxns {
  static final int MAX_TXNS = 4096;

  /** The {@link #floor} of each transaction by start_ts, least recently updated first. */
  private final Map<Long, Long> floors = new LinkedHashMap<>();

  public synchronized void update(TxnStatus status) {
    long floor = floorOf(status);
    if (status.getStartTs() == 0 || floor == 0) {
      return;
    }
    Long previous = floors.remove(status.getStartTs());
    if (previous != null && Long.compareUnsigned(previous, floor) > 0) {
      floor = previous;
    }
    floors.put(status.getStartTs(), floor);
    if (floors.size() > MAX_TXNS) {
      Iterator<Long> oldest = floors.keySet().iterator();
      oldest.next();
      oldest.remove();
    }
  }

  /** A timestamp below any commit_ts the transaction can get; 0 if the status gives no bound. */
  private static long floorOf(TxnStatus status) {
    if (status.getRolledBack()) {
      return TimeStamp.MAX;
    }
    long lowest = status.getCommitTs() != 0 ? status.getCommitTs() : status.getMinCommitTs();
    return lowest == 0 ? 0 : lowest - 1;
  }

  /** Returns the largest timestamp that is known to be below the transaction's commit_ts. */
  public synchronized long floor(long startTs) {
    return floors.getOrDefault(startTs, startTs);
  }
}
