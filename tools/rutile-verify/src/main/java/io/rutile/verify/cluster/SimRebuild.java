package io.rutile.verify.cluster;

import io.rutile.client.pd.RegionInfo;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.service.StoreCalls;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.GetStoreRequest;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.server.node.ReplicaRetirement;
import java.util.List;
import java.util.function.Function;

/**
 * Rebuilds a store that is too corrupt to start, through the production {@link ReplicaRetirement}.
 * The process may crash at any call to PD, and then starts over.
 */
final class SimRebuild implements ReplicaRetirement.Pd {
  static final List<String> PROBES = List.of("store rebuilt", "rebuild interrupted");

  private static final int CRASH_ONE_IN = 20;

  private static final class Crash extends RuntimeException {}

  private final SimWorld world;
  private final int index;
  private boolean done;

  /**
   * @param index the index of a store that is down
   */
  SimRebuild(SimWorld world, int index) {
    this.world = world;
    this.index = index;
    world.start("rebuild-" + index, this::run);
  }

  boolean isDone() {
    return done;
  }

  private void run(Fiber self) {
    while (!retire()) {
      self.sleep(3 * SimWorld.SECOND);
    }
    world.cluster.wipe(index);
    world.cluster.start(index);
    world.probes.hit("store rebuilt");
    done = true;
  }

  private boolean retire() {
    ReplicaRetirement retirement = new ReplicaRetirement(this, world.clients);
    long storeId = world.cluster.storeId(index);
    try {
      return retirement.dependentRegion(storeId).isEmpty() && retirement.retire(storeId);
    } catch (Crash e) {
      world.probes.hit("rebuild interrupted");
      return false;
    }
  }

  private <T> T call(Function<LeaderSession, T> request) {
    Fiber.current().sleep(SimWorld.MILLI);
    Fiber.current().await(world.placement::hasLeader);
    LeaderSession session = world.placement.currentLeader();
    T response = request.apply(session);
    world.placement.runLoop(session);
    if (world.chance(CRASH_ONE_IN)) {
      throw new Crash();
    }
    return response;
  }

  @Override
  public Store store(long storeId) {
    GetStoreRequest request = GetStoreRequest.newBuilder().setStoreId(storeId).build();
    return call(session -> StoreCalls.get(session, request).getStore());
  }

  @Override
  public List<RegionInfo> scanRegions(byte[] from, int limit) {
    return call(session ->
        session.cluster().image().regions().tree().scan(from, new byte[0], limit).stream()
            .map(region ->
                new RegionInfo(region.meta(), region.leaderHint(), List.of(), List.of(), null))
            .toList());
  }

  @Override
  public void heartbeat(StoreHeartbeatRequest report) {
    call(session -> StoreCalls.heartbeat(session, report));
  }

  @Override
  public void destroy(long storeId) {
    call(session -> {
      session.cluster().stores().remove(storeId, true);
      return true;
    });
  }
}
