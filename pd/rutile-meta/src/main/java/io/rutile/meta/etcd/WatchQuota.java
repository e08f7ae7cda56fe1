package io.rutile.meta.etcd;

import java.util.HashMap;
import java.util.Map;

/**
 * The heap of all etcd watches. A connection may hold as much as it leaves free: one connection
 * gets at most half of the quota, and each further one half of the rest. Thread-safe.
 */
final class WatchQuota {
  private final Map<Object, Long> heldByConnection = new HashMap<>();
  private long freeBytes;

  WatchQuota(long limitBytes) {
    this.freeBytes = limitBytes;
  }

  synchronized boolean tryAcquire(Object connection, long bytes) {
    long held = heldByConnection.getOrDefault(connection, 0L) + bytes;
    if (held > freeBytes - bytes) {
      return false;
    }
    heldByConnection.put(connection, held);
    freeBytes -= bytes;
    return true;
  }

  synchronized void release(Object connection, long bytes) {
    heldByConnection.computeIfPresent(connection, (_, held) -> held == bytes ? null : held - bytes);
    freeBytes += bytes;
  }
}
