package io.rutile.meta;

/** A registered watch. */
@FunctionalInterface
public interface WatchHandle extends AutoCloseable {
  /** Cancels the watch. A delivery in progress may still reach the listener. */
  @Override
  void close();
}
