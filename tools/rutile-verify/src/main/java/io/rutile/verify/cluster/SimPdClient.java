package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogMetaStore;
import io.rutile.backup.log.LogMetaStore.Condition;
import io.rutile.backup.log.LogMetaStore.Delete;
import io.rutile.backup.log.LogMetaStore.DeletePrefix;
import io.rutile.backup.log.LogMetaStore.Edit;
import io.rutile.backup.log.LogMetaStore.Put;
import io.rutile.client.pd.RegionInfo;
import io.rutile.meta.MetaKv;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.gc.GcScope;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A PD client whose calls block the calling fiber. Each call takes time and fails while PD has no
 * leader; a call that fails may have taken effect. Service safe points go through the production
 * {@link GcStates}, and log backup's metadata is kept in PD's key-value store.
 */
final class SimPdClient implements LogMetaStore {
  private static final long MAX_LATENCY_NANOS = 5 * SimWorld.MILLI;

  /** The real client retries for a while before it gives up. */
  private static final long TIMEOUT_NANOS = 3 * SimWorld.SECOND;

  private final Supplier<SimPlacement> placementSupplier;
  private final SplittableRandom random;

  private BiConsumer<String, ByteString> onPut = (key, value) -> {};

  /**
   * @param placementSupplier supplies PD lazily, because stores receive this client while they
   *     start
   */
  SimPdClient(Supplier<SimPlacement> placementSupplier, SplittableRandom random) {
    this.placementSupplier = placementSupplier;
    this.random = random;
  }

  private <T> T call(Function<LeaderSession, T> request) {
    SimPlacement placement = placementSupplier.get();
    Fiber self = Fiber.current();
    self.sleep(random.nextLong(MAX_LATENCY_NANOS));
    if (!placement.hasLeader()) {
      self.awaitAtMost(placement::hasLeader, TIMEOUT_NANOS);
    }
    requireLeader();
    T response = request.apply(placement.currentLeader());
    self.sleep(random.nextLong(MAX_LATENCY_NANOS));
    requireLeader();
    return response;
  }

  private void requireLeader() {
    if (!placementSupplier.get().hasLeader()) {
      throw new SimRpc.Unavailable("PD");
    }
  }

  long timestamp() {
    return call(session -> placementSupplier.get().timestamp());
  }

  List<KeyspaceMeta> keyspaces() {
    return call(session -> List.copyOf(session.keyspaces().list(0, 0)));
  }

  void createKeyspace(KeyspaceMeta keyspace) {
    call(session ->
        session.createKeyspace(
            keyspace.getId(), keyspace.getName(), keyspace.getState(), keyspace.getConfigMap()));
  }

  void reserveKeyspaceIds(int lastId) {
    call(session -> {
      session.keyspaces().reserveUpTo(lastId);
      return lastId;
    });
  }

  long gcSafePoint() {
    return call(session -> session.gc().gcSafePoint(GcScope.of(GcScope.UNIFIED)));
  }

  /** Returns the minimum service safe point. */
  long setServiceSafePoint(String serviceId, long ttlSeconds, long safePoint) {
    return call(session ->
        session
            .gc()
            .updateService(GcScope.UNIFIED, serviceId, ttlSeconds, safePoint)
            .minSafePoint());
  }

  List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit) {
    return call(session ->
        session.cluster().image().regions().tree().scan(start, end, limit).stream()
            .map(region ->
                new RegionInfo(region.meta(), region.leader(), List.of(), List.of(), null))
            .toList());
  }

  /** Sets a listener that receives each put when it is applied. */
  void onPut(BiConsumer<String, ByteString> listener) {
    onPut = listener;
  }

  @Override
  public SortedMap<String, ByteString> get(String prefix) {
    return call(session -> scanPrefix(prefix));
  }

  private SortedMap<String, ByteString> scanPrefix(String prefix) {
    SortedMap<String, ByteString> found = new TreeMap<>();
    placementSupplier
        .get()
        .meta()
        .scanPrefix(prefix)
        .forEach(pair -> found.put(pair.getKey().toStringUtf8(), pair.getValue()));
    return found;
  }

  @Override
  public boolean commit(List<Condition> conditions, List<Edit> edits) {
    return call(session -> {
      boolean satisfied =
          conditions.stream()
              .allMatch(condition ->
                  Objects.equals(
                      scanPrefix(condition.key()).get(condition.key()), condition.value()));
      if (satisfied) {
        edits.forEach(this::apply);
      }
      return satisfied;
    });
  }

  private void apply(Edit edit) {
    MetaKv meta = placementSupplier.get().meta();
    switch (edit) {
      case Put(String key, ByteString value) -> {
        meta.put(key, value.toByteArray());
        onPut.accept(key, value);
      }
      case Delete(String key) -> meta.delete(key);
      case DeletePrefix(String prefix) -> scanPrefix(prefix).keySet().forEach(meta::delete);
    }
  }
}
