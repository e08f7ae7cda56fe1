package io.rutile.server.gateway;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.error.LogThrottle;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the PD leader and the stores that PD lists, which are the only servers that the gateway
 * forwards to. It polls once a second, and on every tick while calls are failing. While PD is down,
 * the last list stays in use.
 *
 * <p>Thread-safe; lookups never wait.
 */
final class Topology {
  private static final Logger LOG = LoggerFactory.getLogger(Topology.class);
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int TICKS_PER_POLL = 10;
  private static final int HEAP_BYTES_PER_CONNECTION = 256 << 10;
  private static final int MAX_CONNECTIONS_PER_SERVER = 256;

  private final PdClient pd;
  private final ChannelPool channels;
  private final Timers timers;
  private final LogThrottle warnings = new LogThrottle(Clock.system(), Duration.ofSeconds(30));
  private final AtomicBoolean failureSuspected = new AtomicBoolean();
  private volatile Map<Long, Backend> stores = Map.of();

  /** Guarded by {@code this}. */
  private Backend leader;

  // Owned by the timer thread.
  private int ticks;
  private CompletableFuture<Void> pendingList = CompletableFuture.completedFuture(null);

  private Topology(PdClient pd, ChannelPool channels, Timers timers) {
    this.pd = pd;
    this.channels = channels;
    this.timers = timers;
    this.leader = backend(0, pd.leaderAddress());
  }

  /** Returns after the first attempt to list the stores. Polling ends with the timers. */
  static Topology start(PdClient pd, ChannelPool channels, Timers timers) {
    Topology topology = new Topology(pd, channels, timers);
    topology.listStores().join();
    timers.after(0, topology::tick);
    return topology;
  }

  /** Returns the PD leader. In an election it is the old one, whose error makes clients retry. */
  synchronized Backend pdLeader() {
    String address = pd.leaderAddress();
    if (!address.isEmpty() && !address.equals(leader.target.address())) {
      leader.close();
      leader = backend(0, address);
    }
    return leader;
  }

  /** Returns the store, or null unless PD lists it and it is up. */
  @Nullable Backend store(long id) {
    Backend store = stores.get(id);
    if (store != null && store.isUp()) {
      return store;
    }
    failureSuspected.set(true);
    return null;
  }

  /** Returns the error message for a request that did not reach its store. */
  String unreachableMessage(long storeId) {
    Backend store = stores.get(storeId);
    return "the gateway cannot reach store "
        + Long.toUnsignedString(storeId)
        + (store == null ? ": PD does not list it" : " at " + store.target.address());
  }

  private Backend backend(long storeId, String address) {
    return new Backend(
        new ServerTarget(pd.clusterId(), storeId, address),
        channels,
        this::connectionsPerServer,
        () -> failureSuspected.set(true));
  }

  private int connectionsPerServer() {
    long total = Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_CONNECTION;
    return Math.clamp(total / (stores.size() + 1), 1, MAX_CONNECTIONS_PER_SERVER);
  }

  private void tick() {
    timers.after(TICK_NANOS, this::tick);
    if (failureSuspected.getAndSet(false) || ticks++ % TICKS_PER_POLL == 0) {
      stores.values().forEach(Backend::probe);
      if (pendingList.isDone()) {
        pendingList = listStores(); // This also makes the PD client look for a new leader.
      }
    }
  }

  private CompletableFuture<Void> listStores() {
    return pd.getAllStores(true)
        .thenAccept(this::update)
        .exceptionally(failure -> {
          if (warnings.record() > 0) {
            LOG.warn("failed to list the stores: {}", Async.unwrap(failure).getMessage());
          }
          return null;
        });
  }

  private void update(List<Store> listed) {
    Map<Long, Backend> previous = stores;
    Map<Long, Backend> updated = new HashMap<>();
    for (Store store : listed) {
      Backend existing = previous.get(store.getId());
      boolean isUnchanged =
          existing != null && existing.target.address().equals(store.getAddress());
      updated.put(
          store.getId(), isUnchanged ? existing : backend(store.getId(), store.getAddress()));
    }
    stores = updated;
    previous.forEach((id, store) -> {
      if (!store.equals(updated.get(id))) {
        store.close();
      }
    });
  }
}
