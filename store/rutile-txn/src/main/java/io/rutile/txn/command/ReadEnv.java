package io.rutile.txn.command;

import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.request.RequestMemory;

/** What a read sees of the world. The snapshot is closed by whoever made the environment. */
public interface ReadEnv {
  RegionSnapshot snapshot();

  /** Counts of what was read, added to by the read. */
  ReadStatistics statistics();

  /** Is told of each row that the response is going to hold. */
  RequestMemory memory();

  /** Called once at the end of the read: its statistics, and whatever times are known. */
  ExecDetailsV2 execDetails();

  /** An environment that reports statistics and no times, with as much memory as there is. */
  static ReadEnv of(RegionSnapshot snapshot, ReadStatistics statistics) {
    record Plain(RegionSnapshot snapshot, ReadStatistics statistics) implements ReadEnv {
      @Override
      public RequestMemory memory() {
        return RequestMemory.unlimited();
      }

      @Override
      public ExecDetailsV2 execDetails() {
        return ExecDetailsV2.newBuilder().setScanDetailV2(statistics.toScanDetail()).build();
      }
    }
    return new Plain(snapshot, statistics);
  }
}
