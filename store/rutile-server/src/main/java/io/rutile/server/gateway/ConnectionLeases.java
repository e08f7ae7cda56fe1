package io.rutile.server.gateway;

import java.net.SocketAddress;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Gives each client connection its own upstream connection while it has calls open. Servers limit
 * streams and unread responses per connection, so clients that shared a connection could be
 * rejected because of each other's load. Upstream connections are numbered, and the lowest free
 * number is reused, which keeps the pool small and warm. Thread-safe.
 */
final class ConnectionLeases {
  private record Lease(int number, int calls) {}

  private final Map<SocketAddress, Lease> leases = new HashMap<>();
  private final BitSet inUse = new BitSet();

  /** Returns the number of the upstream connection for a new call. */
  synchronized int acquire(SocketAddress client) {
    Lease existing = leases.get(client);
    Lease lease =
        existing == null
            ? new Lease(inUse.nextClearBit(0), 1)
            : new Lease(existing.number, existing.calls + 1);
    leases.put(client, lease);
    inUse.set(lease.number);
    return lease.number;
  }

  synchronized void release(SocketAddress client) {
    Lease lease = Objects.requireNonNull(leases.remove(client));
    if (lease.calls == 1) {
      inUse.clear(lease.number);
    } else {
      leases.put(client, new Lease(lease.number, lease.calls - 1));
    }
  }
}
