package io.rutile.txn.command;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.concurrency.ConcurrencyView;
import io.rutile.txn.mvcc.ReadStatistics;

/**
 * What a command sees of the world while it is processed. The snapshot is closed by whoever made
 * the environment.
 *
 * @param snapshot the region, taken after the latches were
 * @param concurrency max_ts and the memory lock table
 * @param txnStatus recently finished transactions
 * @param noteBefore whether somebody wants to know what keys had before the command changes them
 * @param statistics counts of what was read, added to by the command
 * @param memory for changes that can be much larger than the request
 */
public record CommandEnv(
    RegionSnapshot snapshot,
    ConcurrencyView concurrency,
    TxnStatusView txnStatus,
    boolean noteBefore,
    ReadStatistics statistics,
    MemoryAccount memory) {}
