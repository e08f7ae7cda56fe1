package io.rutile.store.loop;

/** A command for the log writer. Handled in order, and never lost. */
public sealed interface LogCommand {
  /** Appends that a store loop needs persisted, and the time at which it submitted them. */
  record Append(StoreLoop loop, EncodedAppends encoded, long nanos) implements LogCommand {}

  /** Drops a region's entries below an index. Their changes are durable in the engine. */
  record Compact(long regionId, long firstKeptIndex) implements LogCommand {}

  /** Runs {@code done} when all earlier appends are durable. */
  record Barrier(Runnable done) implements LogCommand {}

  /** Deletes a region's log; {@code done} runs when that is durable. */
  record Remove(long regionId, Runnable done) implements LogCommand {}
}
