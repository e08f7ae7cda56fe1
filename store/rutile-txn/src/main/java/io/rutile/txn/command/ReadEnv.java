package io.rutile.txn.command;

import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.request.RequestMemory;

/** The environment in which a read runs. Its creator closes the snapshot. */
public interface ReadEnv {
  RegionSnapshot snapshot();

  /** Read statistics, which the read adds to. */
  ReadStatistics statistics();

  /** The memory account that is charged for each row of the response. */
  RequestMemory memory();

  /**
   * A yield point, at which the read may be suspended, or aborted with an exception. The snapshot
   * calls this as it is read; other work must call it about once per millisecond.
   */
  default void checkpoint() {}

  /**
   * Wraps another region's snapshot so that reading it also calls {@link #checkpoint}. The wrapper
   * need not be closed.
   */
  default RegionSnapshot withCheckpoints(RegionSnapshot other) {
    return other;
  }

  /** The read's statistics and any known timings. Called once, at the end of the read. */
  ExecDetailsV2 execDetails();
}
