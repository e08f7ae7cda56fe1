package io.rutile.meta.etcd;

import io.grpc.Grpc;
import io.grpc.ServerCall;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Bytes that connections share. A connection may hold as much as it leaves free: one gets at most
 * half of the quota, and each further one half of the rest. Thread-safe.
 */
public class ConnectionQuota {
  private final Map<Object, Long> heldByConnection = new HashMap<>();
  private long freeBytes;

  public ConnectionQuota(long limitBytes) {
    this.freeBytes = limitBytes;
  }

  public synchronized boolean tryAcquire(Object connection, long bytes) {
    long held = heldByConnection.getOrDefault(connection, 0L) + bytes;
    if (held > freeBytes - bytes) {
      return false;
    }
    heldByConnection.put(connection, held);
    freeBytes -= bytes;
    return true;
  }

  public synchronized void release(Object connection, long bytes) {
    heldByConnection.computeIfPresent(connection, (_, held) -> held == bytes ? null : held - bytes);
    freeBytes += bytes;
  }

  /** Identifies a call's connection by the client's address and port. */
  public static Object connectionOf(ServerCall<?, ?> call) {
    return Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }
}
