package io.rutile.meta;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.RaftLog;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/**
 * The settings and dependencies of a member's store.
 *
 * @param memberId this member's Raft ID, never 0
 * @param directory holds the snapshot
 * @param log the durable log, closed with the store
 * @param electionTicks the election timeout
 * @param snapshotEntries the number of applied entries that triggers a snapshot and log compaction
 * @param random the source of election jitter
 * @param onSync receives the duration of each synced log write, in nanoseconds
 * @param onFatalError receives the failure that stops the store
 */
public record MetaStoreOptions(
    long memberId,
    Path directory,
    RaftLog log,
    PeerTransport transport,
    Clock clock,
    long tickMillis,
    int electionTicks,
    long snapshotEntries,
    RandomGenerator random,
    LongConsumer onSync,
    Consumer<Throwable> onFatalError) {
  /** The snapshot's file name in {@link #directory}. */
  public static final String SNAPSHOT_FILE = "snapshot";

  long electionTimeoutNanos() {
    return tickMillis * 1_000_000L * electionTicks;
  }
}
