package io.rutile.pd.gc;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.text.Texts;
import io.rutile.meta.MetaKv;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.keyspace.Keyspaces;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdpb.ErrorType;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The safe points and GC barriers of every {@link GcScope}. Timestamps are compared unsigned.
 *
 * <p>A keyspace has its own safe points only if its config has {@code gc_management_type =
 * keyspace_level}. For any other keyspace, user calls (such as setting a barrier) apply to the
 * unified scope, and administrative calls (advancing a safe point) fail.
 */
public final class GcStates {
  /** The GC worker's service ID in the legacy API. */
  public static final String GC_WORKER = "gc_worker";

  /** The legacy service ID with which a backup holds back GC in the whole cluster. */
  private static final String NATIVE_BR = "native_br";

  /**
   * BR and TiCDC need barriers even when PD is full, so this many barriers of up to {@link
   * #EXEMPT_BARRIER_BYTES} are exempt from the space quota.
   */
  private static final int MAX_EXEMPT_BARRIERS = 2048;

  private static final int EXEMPT_BARRIER_BYTES = 1024;

  private static final JsonMapper JSON = JsonMapper.shared();

  private final Clock clock;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final Keyspaces keyspaces;
  private final long startMillis;
  private final long startNanos;
  private final ReentrantLock lock = new ReentrantLock();

  public GcStates(Clock clock, MetaKv meta, MetaPaths paths, Keyspaces keyspaces) {
    this.clock = clock;
    this.meta = meta;
    this.paths = paths;
    this.keyspaces = keyspaces;
    this.startMillis = clock.wallMillis();
    this.startNanos = clock.monotonicNanos();
  }

  /** A snapshot of one scope, without expired barriers. */
  public record State(
      GcScope scope, long txnSafePoint, long gcSafePoint, List<GcBarrier> barriers) {}

  /**
   * The result of {@link #advanceTxnSafePoint}.
   *
   * @param description what holds the safe point back; empty if nothing does
   */
  public record TxnAdvance(
      long oldSafePoint, long newSafePoint, String description, String blockerId) {}

  public long nowSeconds() {
    return clock.wallMillis() / 1000;
  }

  /**
   * Whether the barrier has expired by both the wall clock and the monotonic clock. A wall clock
   * that jumps ahead must not expire the barrier of a backup or changefeed.
   */
  private boolean isExpired(GcBarrier barrier) {
    long monotonicMillis =
        startMillis + TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - startNanos);
    return barrier.isExpired(Math.min(nowSeconds(), monotonicMillis / 1000));
  }

  /** Resolves the scope of a user call for this keyspace. */
  public GcScope userScope(long keyspaceId) {
    GcScope scope = GcScope.of(keyspaceId);
    return scope.isUnified() || isKeyspaceLevel(scope) ? scope : GcScope.of(GcScope.UNIFIED);
  }

  public boolean isKeyspaceLevel(GcScope scope) {
    if (scope.isUnified()) {
      return false;
    }
    KeyspaceMeta keyspace = keyspaces.byId((int) scope.keyspaceId());
    return keyspace != null && Keyspaces.usesKeyspaceLevelGc(keyspace);
  }

  /** Resolves the scope of an administrative call. */
  private GcScope adminScope(long keyspaceId) {
    GcScope scope = GcScope.of(keyspaceId);
    if (!scope.isUnified() && !isKeyspaceLevel(scope)) {
      throw new GcException(
          "ErrGCOnInvalidKeyspace",
          Texts.format(
              "trying to manage GC in keyspace %d where keyspace level GC is not enabled",
              keyspaceId));
    }
    return scope;
  }

  /**
   * Like {@link Keyspaces#changeConfig}. A keyspace that switches between unified and
   * keyspace-level GC carries its safe points and barriers over.
   */
  public KeyspaceMeta changeKeyspaceConfig(
      String name, Map<String, @Nullable String> changes, Map<String, @Nullable String> expected) {
    lock.lock();
    try {
      return keyspaces.changeConfig(name, changes, expected, this::switchScope);
    } finally {
      lock.unlock();
    }
  }

  private void switchScope(KeyspaceMeta keyspace) {
    GcScope keyspaceScope = GcScope.of(keyspace.getId());
    GcScope unified = GcScope.of(GcScope.UNIFIED);
    long unifiedTxn = txnSafePoint(unified);
    if (!Keyspaces.usesKeyspaceLevelGc(keyspace)) {
      if (Long.compareUnsigned(unifiedTxn, txnSafePoint(keyspaceScope)) > 0) {
        meta.exempt().put(keyspaceScope.txnSafePointPath(), Long.toUnsignedString(unifiedTxn));
      }
      if (Long.compareUnsigned(gcSafePoint(unified), gcSafePoint(keyspaceScope)) > 0) {
        saveGcSafePoint(keyspaceScope, gcSafePoint(keyspaceScope), gcSafePoint(unified));
      }
      copyBarriers(unified, keyspaceScope);
      return;
    }
    if (Long.compareUnsigned(txnSafePoint(keyspaceScope), unifiedTxn) > 0
        || Long.compareUnsigned(gcSafePoint(keyspaceScope), gcSafePoint(unified)) > 0) {
      throw cannotUnify(keyspace, "its safe point is ahead of the cluster's");
    }
    Blocker blocker = lowestBlocker(keyspaceScope, unifiedTxn);
    if (!blocker.id().isEmpty()) {
      throw cannotUnify(
          keyspace, "the cluster's safe point has passed its " + blocker.description());
    }
    copyBarriers(keyspaceScope, unified);
  }

  private static ClusterException cannotUnify(KeyspaceMeta keyspace, String reason) {
    return new ClusterException(
        ErrorType.INVALID_VALUE,
        Texts.format(
            "keyspace %s cannot switch to unified GC while %s", keyspace.getName(), reason));
  }

  /**
   * Copies barriers between scopes. If both have a barrier with the same ID, the result has the
   * lower timestamp and the later expiry.
   */
  private void copyBarriers(GcScope from, GcScope to) {
    Map<String, GcBarrier> existing = new LinkedHashMap<>();
    barriers(to).forEach(barrier -> existing.put(barrier.id(), barrier));
    for (GcBarrier barrier : barriers(from)) {
      if (!barrier.id().equals(GC_WORKER)) {
        GcBarrier other = existing.getOrDefault(barrier.id(), barrier);
        long ts = Long.compareUnsigned(other.ts(), barrier.ts()) < 0 ? other.ts() : barrier.ts();
        long expiry = Math.max(barrier.expiresAtSeconds(), other.expiresAtSeconds());
        saveBarrier(to.barrierPrefix(paths), new GcBarrier(barrier.id(), ts, expiry));
      }
    }
  }

  public State state(GcScope scope) {
    return new State(scope, txnSafePoint(scope), gcSafePoint(scope), barriers(scope));
  }

  /** The unified scope, followed by every keyspace with keyspace-level GC. */
  public List<State> allStates() {
    List<State> all = new ArrayList<>();
    all.add(state(GcScope.of(GcScope.UNIFIED)));
    for (KeyspaceMeta keyspace : keyspaces.list(0, 0)) {
      GcScope scope = GcScope.of(keyspace.getId());
      if (isKeyspaceLevel(scope)) {
        all.add(state(scope));
      }
    }
    return all;
  }

  public long txnSafePoint(GcScope scope) {
    String text = meta.getString(scope.txnSafePointPath());
    return text == null || text.isEmpty() ? 0 : parse(text, 10, scope.txnSafePointPath());
  }

  public long gcSafePoint(GcScope scope) {
    String path = scope.gcSafePointPath(paths);
    String text = meta.getString(path);
    return text == null || text.isEmpty() ? 0 : parse(text, 16, path);
  }

  private static long parse(String text, int radix, String path) {
    try {
      return Long.parseUnsignedLong(text, radix);
    } catch (NumberFormatException e) {
      throw new CorruptionException("PD:json:ErrJSONUnmarshal", "value of " + path, e);
    }
  }

  public List<GcBarrier> barriers(GcScope scope) {
    return loadBarriers(scope.barrierPrefix(paths));
  }

  public List<GcBarrier> globalBarriers() {
    return loadBarriers(GcScope.globalBarrierPrefix(paths));
  }

  private List<GcBarrier> loadBarriers(String prefix) {
    List<GcBarrier> found = new ArrayList<>();
    for (KeyValue pair : meta.scanPrefix(prefix)) {
      GcBarrier barrier = parseBarrier(pair);
      if (!isExpired(barrier)) {
        found.add(barrier);
      }
    }
    return found;
  }

  private static GcBarrier parseBarrier(KeyValue pair) {
    try {
      JsonNode json = JSON.readTree(pair.getValue().toByteArray());
      return new GcBarrier(
          json.get("service_id").asString(),
          json.get("safe_point").bigIntegerValue().longValue(),
          json.get("expired_at").longValue());
    } catch (JacksonException | NullPointerException e) {
      throw new CorruptionException(
          "PD:json:ErrJSONUnmarshal", "value of " + pair.getKey().toStringUtf8(), e);
    }
  }

  private static String text(GcBarrier barrier) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("service_id", barrier.id());
    json.put("expired_at", barrier.expiresAtSeconds());
    json.put("safe_point", new BigInteger(Long.toUnsignedString(barrier.ts())));
    return JSON.writeValueAsString(json);
  }

  /**
   * Advances the txn safe point, below which no transaction may start, as far as barriers and
   * running transactions allow.
   *
   * @throws GcException if {@code target} is below the current value
   */
  public TxnAdvance advanceTxnSafePoint(long keyspaceId, long target) {
    lock.lock();
    try {
      GcScope scope = adminScope(keyspaceId);
      long oldSafePoint = txnSafePoint(scope);
      if (Long.compareUnsigned(target, oldSafePoint) < 0) {
        throw new GcException(
            "ErrDecreasingTxnSafePoint",
            Texts.format(
                "trying to update txn safe point to a smaller value, current value: %s, given: %s",
                Long.toUnsignedString(oldSafePoint), Long.toUnsignedString(target)));
      }
      dropExpired(scope.barrierPrefix(paths));
      dropExpired(GcScope.globalBarrierPrefix(paths));
      Blocker blocker = lowestBlocker(scope, target);
      long newSafePoint =
          Long.compareUnsigned(blocker.ts, oldSafePoint) < 0 ? oldSafePoint : blocker.ts;
      if (newSafePoint != oldSafePoint) {
        meta.exempt().put(scope.txnSafePointPath(), Long.toUnsignedString(newSafePoint));
      }
      return new TxnAdvance(oldSafePoint, newSafePoint, blocker.description, blocker.id);
    } finally {
      lock.unlock();
    }
  }

  /**
   * A barrier or a running transaction that a safe point cannot pass.
   *
   * @param description the blocker as PD's API describes it
   */
  public record Blocker(long ts, String description, String id) {}

  public Optional<Blocker> oldestBlocker(GcScope scope) {
    return Optional.of(lowestBlocker(scope, TimeStamp.MAX))
        .filter(blocker -> !blocker.id.isEmpty());
  }

  /** Whether a TiDB server, which runs GC itself, is registered in this scope. */
  public boolean hasTidb(GcScope scope) {
    return !meta.scanPrefix(scope.minStartTsPrefix()).isEmpty()
        || !meta.scanPrefix(scope.serverInfoPrefix()).isEmpty();
  }

  private Blocker lowestBlocker(GcScope scope, long target) {
    Blocker lowest = new Blocker(target, "", "");
    for (GcBarrier barrier : barriers(scope)) {
      if (!barrier.id().equals(GC_WORKER)) {
        lowest = lower(lowest, barrier.ts(), describe(barrier), barrier.id());
      }
    }
    for (GcBarrier barrier : globalBarriers()) {
      lowest = lower(lowest, barrier.ts(), describe(barrier), barrier.id());
    }
    for (KeyValue pair : meta.scanPrefix(scope.minStartTsPrefix())) {
      String key = pair.getKey().toStringUtf8();
      String value = pair.getValue().toStringUtf8();
      long oldest = value.isEmpty() ? 0 : parse(value, 10, key);
      if (oldest != 0) {
        lowest =
            lower(
                lowest,
                oldest,
                Texts.format("TiDBMinStartTS { Key: \"%s\", MinStartTS: %s }", key, value),
                "tidb_min_start_ts_" + key);
      }
    }
    return lowest;
  }

  private static Blocker lower(Blocker lowest, long ts, String description, String id) {
    return Long.compareUnsigned(ts, lowest.ts) < 0 ? new Blocker(ts, description, id) : lowest;
  }

  private static String describe(GcBarrier barrier) {
    return Texts.format(
        "BarrierID { ID: \"%s\", TS: %s }", barrier.id(), Long.toUnsignedString(barrier.ts()));
  }

  private void dropExpired(String prefix) {
    for (KeyValue pair : meta.scanPrefix(prefix)) {
      if (isExpired(parseBarrier(pair))) {
        meta.delete(pair.getKey().toStringUtf8());
      }
    }
  }

  /** The old and new GC safe point. */
  public record GcAdvance(long oldSafePoint, long newSafePoint) {}

  /**
   * Advances the GC safe point, below which old versions may be removed.
   *
   * @throws GcException if it would decrease or pass the txn safe point
   */
  public GcAdvance advanceGcSafePoint(long keyspaceId, long target) {
    lock.lock();
    try {
      GcScope scope = adminScope(keyspaceId);
      long oldSafePoint = gcSafePoint(scope);
      if (Long.compareUnsigned(target, oldSafePoint) < 0) {
        throw new GcException(
            "ErrDecreasingGCSafePoint",
            Texts.format(
                "trying to update GC safe point to a smaller value, current value: %s, given: %s",
                Long.toUnsignedString(oldSafePoint), Long.toUnsignedString(target)));
      }
      long txn = txnSafePoint(scope);
      if (Long.compareUnsigned(target, txn) > 0) {
        throw new GcException(
            "ErrGCSafePointExceedsTxnSafePoint",
            "trying to update GC safe point to a too large value, exceeding the txn safe point,"
                + Texts.format(
                    " current value: %s, given: %s, current txn safe point: %s",
                    Long.toUnsignedString(oldSafePoint),
                    Long.toUnsignedString(target),
                    Long.toUnsignedString(txn)));
      }
      saveGcSafePoint(scope, oldSafePoint, target);
      return new GcAdvance(oldSafePoint, target);
    } finally {
      lock.unlock();
    }
  }

  /** Raises both safe points to one at which a store has already run GC, ignoring barriers. */
  public void restoreSafePoint(GcScope scope, long storeSafePoint) {
    lock.lock();
    try {
      if (Long.compareUnsigned(storeSafePoint, txnSafePoint(scope)) > 0) {
        meta.exempt().put(scope.txnSafePointPath(), Long.toUnsignedString(storeSafePoint));
      }
      if (Long.compareUnsigned(storeSafePoint, gcSafePoint(scope)) > 0) {
        saveGcSafePoint(scope, 0, storeSafePoint);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Pauses GC in every scope with a global barrier. */
  public void pause(String id, long ttlSeconds) {
    lock.lock();
    try {
      long lowest = allStates().stream().mapToLong(State::txnSafePoint).min().orElse(0);
      GcBarrier barrier = new GcBarrier(id, lowest, nowSeconds() + ttlSeconds);
      meta.exempt().put(GcScope.globalBarrierPrefix(paths) + id, text(barrier));
    } finally {
      lock.unlock();
    }
  }

  private void saveGcSafePoint(GcScope scope, long oldSafePoint, long target) {
    if (target != oldSafePoint) {
      meta.exempt().put(scope.gcSafePointPath(paths), Long.toUnsignedString(target, 16));
    }
  }

  /**
   * Implements the legacy UpdateGCSafePoint call, whose clients are unaware of the txn safe point.
   * It advances both safe points as far as barriers and running transactions allow, never decreases
   * them, and returns the resulting GC safe point.
   *
   * @throws GcException for a keyspace with unified GC, since the update would affect all other
   *     such keyspaces
   */
  public long updateGcSafePoint(long keyspaceId, long target) {
    lock.lock();
    try {
      GcScope scope = adminScope(keyspaceId);
      long oldSafePoint = gcSafePoint(scope);
      if (Long.compareUnsigned(target, oldSafePoint) <= 0) {
        return oldSafePoint;
      }
      long allowed = txnSafePoint(scope);
      if (Long.compareUnsigned(target, allowed) > 0) {
        allowed = advanceTxnSafePoint(keyspaceId, target).newSafePoint();
      }
      long newSafePoint = Long.compareUnsigned(target, allowed) > 0 ? allowed : target;
      saveGcSafePoint(scope, oldSafePoint, newSafePoint);
      return newSafePoint;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Keeps the txn safe point from passing {@code ts}.
   *
   * @throws GcException if it already has, or the ID or TTL is invalid
   */
  public GcBarrier setBarrier(long keyspaceId, String id, long ts, long ttlSeconds) {
    lock.lock();
    try {
      GcScope scope = userScope(keyspaceId);
      return setBarrier(scope, scope.barrierPrefix(paths), id, ts, ttlSeconds);
    } finally {
      lock.unlock();
    }
  }

  public GcBarrier setGlobalBarrier(String id, long ts, long ttlSeconds) {
    lock.lock();
    try {
      GcScope scopeToCheck = GcScope.of(GcScope.UNIFIED);
      for (State state : allStates()) {
        if (Long.compareUnsigned(ts, state.txnSafePoint()) < 0) {
          scopeToCheck = state.scope();
        }
      }
      return setBarrier(scopeToCheck, GcScope.globalBarrierPrefix(paths), id, ts, ttlSeconds);
    } finally {
      lock.unlock();
    }
  }

  private GcBarrier setBarrier(GcScope scope, String prefix, String id, long ts, long ttlSeconds) {
    if (ttlSeconds <= 0) {
      throw new GcException("ErrInvalidArgument", "invalid TTL: " + ttlSeconds);
    }
    if (id.isEmpty() || id.equals(GC_WORKER)) {
      throw new GcException(
          "ErrReservedGCBarrierID", "trying to set a GC barrier with reserved barrierID: " + id);
    }
    long txn = txnSafePoint(scope);
    if (Long.compareUnsigned(ts, txn) < 0) {
      throw new GcException(
          "ErrGCBarrierTSBehindTxnSafePoint",
          Texts.format(
              "trying to add a GC barrier with ts %s that is behind the current txn safe point %s",
              Long.toUnsignedString(ts), Long.toUnsignedString(txn)));
    }
    long now = nowSeconds();
    long end = ttlSeconds > Long.MAX_VALUE - now ? Long.MAX_VALUE : now + ttlSeconds;
    GcBarrier barrier = new GcBarrier(id, ts, end);
    saveBarrier(prefix, barrier);
    return barrier;
  }

  private void saveBarrier(String prefix, GcBarrier barrier) {
    String path = prefix + barrier.id();
    boolean exempt =
        meta.getEntry(path) != null
            || meta.countPrefix(paths.gcPrefix()) + meta.countPrefix(paths.keyspaceBarrierPrefix())
                < MAX_EXEMPT_BARRIERS;
    meta.exemptUpTo(exempt ? EXEMPT_BARRIER_BYTES : 0).put(path, text(barrier));
  }

  /** Deletes a barrier and returns it, or null if there was none. */
  public @Nullable GcBarrier deleteBarrier(long keyspaceId, String id) {
    return removeBarrier(userScope(keyspaceId).barrierPrefix(paths), id);
  }

  public @Nullable GcBarrier deleteGlobalBarrier(String id) {
    return removeBarrier(GcScope.globalBarrierPrefix(paths), id);
  }

  private @Nullable GcBarrier removeBarrier(String prefix, String id) {
    if (id.equals(GC_WORKER)) {
      throw new GcException(
          "ErrReservedGCBarrierID", "trying to delete a GC barrier with reserved barrierID: " + id);
    }
    lock.lock();
    try {
      GcBarrier deleted = null;
      for (GcBarrier barrier : loadBarriers(prefix)) {
        deleted = barrier.id().equals(id) ? barrier : deleted;
      }
      meta.delete(prefix + id);
      return deleted;
    } finally {
      lock.unlock();
    }
  }

  /** The response of the legacy service safe point API. */
  public record ServiceSafePoint(String serviceId, long ttlSeconds, long minSafePoint) {}

  /**
   * The legacy barrier API, with one safe point per service. A safe point below the txn safe point
   * is not an error: the caller detects it by comparing the returned safe point with its own.
   */
  public ServiceSafePoint updateService(
      long keyspaceId, String serviceId, long ttlSeconds, long safePoint) {
    lock.lock();
    try {
      GcScope scope = userScope(keyspaceId);
      if (scope.isUnified() && serviceId.equals(NATIVE_BR)) {
        return updateGlobalService(serviceId, ttlSeconds, safePoint);
      }
      String blockerId = GC_WORKER;
      if (serviceId.equals(GC_WORKER)) {
        if (ttlSeconds != Long.MAX_VALUE) {
          throw new GcException(
              "ErrInvalidArgument", "TTL of gc_worker's service safe point must be infinity");
        }
        if (Long.compareUnsigned(safePoint, txnSafePoint(scope)) >= 0) {
          TxnAdvance advance = advanceTxnSafePoint(scope.keyspaceId(), safePoint);
          blockerId = advance.blockerId().isEmpty() ? GC_WORKER : advance.blockerId();
        }
      } else if (ttlSeconds <= 0) {
        removeBarrier(scope.barrierPrefix(paths), serviceId);
      } else if (Long.compareUnsigned(safePoint, txnSafePoint(scope)) >= 0) {
        setBarrier(scope, scope.barrierPrefix(paths), serviceId, safePoint, ttlSeconds);
      }
      return new ServiceSafePoint(blockerId, Long.MAX_VALUE - nowSeconds(), txnSafePoint(scope));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Updates the service safe point of a cluster backup, which holds back GC in all keyspaces. The
   * response has the highest txn safe point of any scope, so that the caller notices if GC has
   * already passed its safe point in one of them.
   */
  private ServiceSafePoint updateGlobalService(String serviceId, long ttlSeconds, long safePoint) {
    long highest = 0;
    for (State state : allStates()) {
      long txn = state.txnSafePoint();
      highest = Long.compareUnsigned(txn, highest) > 0 ? txn : highest;
    }
    if (ttlSeconds <= 0) {
      deleteGlobalBarrier(serviceId);
    } else if (Long.compareUnsigned(safePoint, highest) >= 0) {
      setGlobalBarrier(serviceId, safePoint, ttlSeconds);
    }
    return new ServiceSafePoint(GC_WORKER, Long.MAX_VALUE - nowSeconds(), highest);
  }
}
