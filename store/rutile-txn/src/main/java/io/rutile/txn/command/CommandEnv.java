package io.rutile.txn.command;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.mvcc.ReadStatistics;

/**
 * The environment in which a command is processed. Its creator closes the snapshot.
 *
 * @param snapshot the region snapshot, taken after the latches were acquired
 * @param concurrency max_ts and the memory lock table
 * @param txnStatus recently finished transactions
 * @param recordOldValues whether to record the old values of changed keys
 * @param statistics read statistics, which the command adds to
 * @param memory the memory account for changes that can be much larger than the request
 */
public record CommandEnv(
    RegionSnapshot snapshot,
    ConcurrencyManager concurrency,
    TxnStatusView txnStatus,
    boolean recordOldValues,
    ReadStatistics statistics,
    MemoryAccount memory) {}
