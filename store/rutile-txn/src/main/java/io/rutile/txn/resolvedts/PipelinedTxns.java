package io.rutile.txn.resolvedts;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.TxnStatus;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What clients tell of their pipelined transactions. Such a one may run for hours; so that its
 * locks do not hold safe timestamps back all that time, its client raises the lowest commit_ts of
 * the primary again and again and then tells every store. Of more than {@value #TXNS_MAX} the ones
 * that were told of last are remembered. Safe for use by any thread.
 */
public final class PipelinedTxns {
  static final int TXNS_MAX = 4096;

  /** By start_ts, in the order in which they were told of. */
  private final Map<Long, Long> floors = new LinkedHashMap<>();

  public synchronized void tell(TxnStatus status) {
    long floor = floorOf(status);
    if (status.getStartTs() == 0 || floor == 0) {
      return;
    }
    Long before = floors.remove(status.getStartTs());
    if (before != null && Long.compareUnsigned(before, floor) > 0) {
      floor = before;
    }
    floors.put(status.getStartTs(), floor);
    if (floors.size() > TXNS_MAX) {
      Iterator<Long> oldest = floors.keySet().iterator();
      oldest.next();
      oldest.remove();
    }
  }

  /** Below every commit_ts that the transaction can have; 0 when nothing is said of that. */
  private static long floorOf(TxnStatus status) {
    if (status.getRolledBack()) {
      return TimeStamp.MAX;
    }
    long lowest = status.getCommitTs() != 0 ? status.getCommitTs() : status.getMinCommitTs();
    return lowest == 0 ? 0 : lowest - 1;
  }

  /** The largest timestamp at which the transaction cannot commit, as far as is known. */
  public synchronized long floor(long startTs) {
    return floors.getOrDefault(startTs, startTs);
  }
}
