package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the regions of one keyspace by request key, and the addresses of their stores. Misses are
 * loaded from PD, and region errors correct stale entries. A stale entry costs a retry, never a
 * wrong result, because stores check the epoch.
 *
 * <p>Failover does not depend on PD. A region's other peers learn the new leader before PD does, so
 * they are tried one after another while PD is queried in the background. Thread-safe; lookups take
 * no lock.
 */
public final class RegionCache {
  /** How long an unreachable store is skipped, even if followers still report it as the leader. */
  private static final long AVOID_STORE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long PD has to confirm a store's address before a request uses the fallback. */
  private static final long FALLBACK_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Cluster cluster;
  private final Keyspace keyspace;
  private final ConcurrentSkipListMap<byte[], Route> byStart =
      new ConcurrentSkipListMap<>(Bytes.ORDER);
  private final Map<Long, CompletableFuture<String>> addresses = new ConcurrentHashMap<>();

  /**
   * The addresses of followers' stores, in case PD is down when a request first needs one. They may
   * be months old by then, so PD is asked first.
   */
  private final Map<Long, String> fallbackAddresses = new ConcurrentHashMap<>();

  private final Map<Long, Long> unreachableSinceNanos = new ConcurrentHashMap<>();
  private final SharedLookups<String> storeLookups = new SharedLookups<>();
  private final SharedLookups<Optional<RegionInfo>> regionLookups = new SharedLookups<>();

  RegionCache(Cluster cluster, Keyspace keyspace) {
    this.cluster = cluster;
    this.keyspace = keyspace;
  }

  /** Returns the route to the region that contains a request key. */
  public CompletableFuture<Route> locate(byte[] key, Backoff backoff) {
    Route cached = cached(key);
    if (cached != null) {
      return completedFuture(cached);
    }
    byte[] regionKey = keyspace.toRegionKey(key);
    return load(pd -> pd.getRegion(regionKey), backoff);
  }

  /** Returns the cached region that holds a request key, or null. */
  public @Nullable Route cached(byte[] key) {
    Map.Entry<byte[], Route> floor = byStart.floorEntry(key);
    return floor != null && floor.getValue().contains(key) ? floor.getValue() : null;
  }

  /** Returns the route to the region with the keys just below a non-empty {@code end}. */
  CompletableFuture<Route> locateBefore(byte[] end, Backoff backoff) {
    Map.Entry<byte[], Route> lower = byStart.lowerEntry(end);
    if (lower != null && lower.getValue().reaches(end)) {
      return completedFuture(lower.getValue());
    }
    return locate(end, backoff).thenCompose(route -> stepBack(route, end, backoff));
  }

  private CompletableFuture<Route> stepBack(Route route, byte[] end, Backoff backoff) {
    if (!route.reaches(end)) {
      return backoff
          .pause("PD's region map has a gap")
          .thenCompose(unused -> locateBefore(end, backoff));
    }
    if (Bytes.compare(route.start(), end) < 0) {
      return completedFuture(route);
    }
    byte[] regionKey = route.meta().getStartKey().toByteArray();
    return load(pd -> pd.getPrevRegion(regionKey), backoff)
        .thenCompose(previous -> stepBack(previous, end, backoff));
  }

  private CompletableFuture<Route> load(
      Function<PdClient, CompletableFuture<Optional<RegionInfo>>> lookup, Backoff backoff) {
    return Futures.retry(() ->
        cluster
            .callPd(lookup, backoff)
            .thenApply(found -> found.flatMap(this::insert))
            .thenCompose(route ->
                route.isPresent()
                    ? completedFuture(route)
                    : Futures.retryAfter(backoff.pause("PD knows no region for the key"))));
  }

  /** Reloads a region from PD and caches the result. */
  CompletableFuture<Optional<RegionInfo>> refresh(Route route) {
    byte[] regionKey = route.meta().getStartKey().toByteArray();
    return regionLookups.get(
        route.meta().getId(),
        () ->
            cluster
                .pd()
                .getRegion(regionKey)
                .thenApply(found -> {
                  found.ifPresent(this::insert);
                  return found;
                }));
  }

  private Optional<Route> insert(RegionInfo info) {
    Region meta = info.region();
    if (meta.getPeersCount() == 0) {
      return Optional.empty();
    }
    Peer leader = info.leader();
    Route reported = new Route(meta, leader != null ? leader : meta.getPeers(0), keyspace);
    Route route = isAvoided(reported.leader()) ? reported.withNextPeer(this::isAvoided) : reported;
    insert(route);
    return Optional.of(route);
  }

  /** Caches a route, and loads the fallback addresses of its followers. */
  private void insert(Route route) {
    put(route);
    for (Peer peer : route.meta().getPeersList()) {
      long storeId = peer.getStoreId();
      if (storeId != route.leader().getStoreId() && !fallbackAddresses.containsKey(storeId)) {
        lookUpAddress(storeId);
      }
    }
  }

  /** Caches a route, and drops the regions that have been merged into its region. */
  private synchronized void put(Route route) {
    if (!route.isEmpty()) {
      byStart.put(route.start(), route);
      NavigableMap<byte[], Route> after = byStart.tailMap(route.start(), false);
      (route.end().length == 0 ? after : after.headMap(route.end(), false)).clear();
    }
  }

  /** Returns the address of a store. Fails with a {@link PdException} if the lookup in PD fails. */
  public CompletableFuture<String> address(long storeId) {
    CompletableFuture<String> cachedAddress = addresses.get(storeId);
    if (cachedAddress != null) {
      return cachedAddress;
    }
    CompletableFuture<String> lookup = lookUpAddress(storeId);
    String fallback = fallbackAddresses.get(storeId);
    if (fallback != null) {
      cluster.watchdog().schedule(() -> lookup.complete(fallback), FALLBACK_DELAY_NANOS);
    }
    return lookup.thenApply(address -> {
      addresses.putIfAbsent(storeId, completedFuture(address));
      return address;
    });
  }

  private CompletableFuture<String> lookUpAddress(long storeId) {
    return storeLookups.get(
        storeId,
        () ->
            cluster
                .pd()
                .getStore(storeId)
                .thenApply(store -> {
                  fallbackAddresses.put(storeId, store.getAddress());
                  addresses.replace(storeId, completedFuture(store.getAddress()));
                  return store.getAddress();
                }));
  }

  public void invalidate(Route route) {
    byStart.remove(route.start(), route);
  }

  /**
   * Records that the route's leader is unreachable. Reloads the store's address, which may have
   * changed, and tries the next peer, which may be the new leader.
   */
  public void markUnreachable(Route route) {
    markUnreachable(route.leader());
    tryNextPeer(route);
  }

  void markUnreachable(Peer peer) {
    unreachableSinceNanos.put(peer.getStoreId(), cluster.clock().monotonicNanos());
    lookUpAddress(peer.getStoreId());
  }

  void tryNextPeer(Route route) {
    Route next = route.withNextPeer(this::isAvoided);
    if (byStart.replace(route.start(), route, next) && next.isExhausted()) {
      refresh(next);
    }
  }

  /** Applies a NotLeader error's hint. Returns false if that leader is known to be unreachable. */
  boolean updateLeader(Route route, Peer leader) {
    if (isAvoided(leader)) {
      return false;
    }
    byStart.replace(route.start(), route, route.withLeader(leader));
    return true;
  }

  boolean isAvoided(Peer peer) {
    Long since = unreachableSinceNanos.get(peer.getStoreId());
    return since != null && cluster.clock().monotonicNanos() - since < AVOID_STORE_NANOS;
  }

  /** Replaces a region by those that a store reported, assuming that the same store leads them. */
  void replace(Route old, List<Region> current) {
    invalidate(old);
    for (Region meta : current) {
      meta.getPeersList().stream()
          .filter(peer -> peer.getStoreId() == old.leader().getStoreId())
          .findFirst()
          .ifPresent(peer -> insert(new Route(meta, peer, keyspace)));
    }
  }

  /** Lets concurrent lookups of one ID share a request to PD. */
  private static final class SharedLookups<T> {
    private final Map<Long, CompletableFuture<T>> inFlight = new ConcurrentHashMap<>();

    CompletableFuture<T> get(long id, Supplier<CompletableFuture<T>> lookup) {
      CompletableFuture<T> shared = inFlight.computeIfAbsent(id, key -> lookup.get());
      // A copy, so that a caller may complete it early.
      return shared.whenComplete((result, failure) -> inFlight.remove(id, shared)).copy();
    }
  }
}
