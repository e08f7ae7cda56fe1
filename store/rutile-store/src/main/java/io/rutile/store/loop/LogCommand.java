package io.rutile.store.loop;

/** What the log writer is asked to do. Handled in order; never lost. */
public sealed interface LogCommand {
  /** Appends that a store loop needs made durable, and when it handed them over. */
  record Append(StoreLoop loop, EncodedAppends encoded, long nanos) implements LogCommand {}

  /** Forgets entries of a group below an index; their changes are durable in the engine. */
  record Compact(long regionId, long firstKeptIndex) implements LogCommand {}

  /** Runs {@code done} when all earlier appends are durable. */
  record Barrier(Runnable done) implements LogCommand {}

  /** Forgets a group; {@code done} runs when that is durable. */
  record Remove(long regionId, Runnable done) implements LogCommand {}
}
