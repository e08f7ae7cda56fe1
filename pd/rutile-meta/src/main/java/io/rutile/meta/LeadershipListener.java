package io.rutile.meta;

/** Receives leadership changes in order. Called on the store's thread, so it must not block. */
@FunctionalInterface
public interface LeadershipListener {
  void onLeadershipChanged(Leadership leadership);
}
