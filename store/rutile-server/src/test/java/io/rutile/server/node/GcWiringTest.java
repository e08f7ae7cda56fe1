package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.pdpb.GCBarrierInfo;
import io.rutile.proto.pdpb.GCState;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesResponse;
import io.rutile.proto.pdpb.GlobalGCBarrierInfo;
import io.rutile.proto.pdpb.KeyspaceScope;
import io.rutile.txn.gc.SafePoints;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GcWiringTest {
  @Test
  void keyspaceSafePointRespectsKeyspaceAndClusterBarriers() {
    GetAllKeyspacesGCStatesResponse.Builder states =
        GetAllKeyspacesGCStatesResponse.newBuilder()
            .addGcStates(keyspace(1, 10))
            .addGcStates(keyspace(2, 90))
            .addGcStates(
                GCState.newBuilder().addGcBarriers(barrier(70)).addGcBarriers(barrier(50)));
    assertThat(GcWiring.safePointsFromBarriers(states.build()))
        .isEqualTo(new SafePoints(49, Map.of(1, 9L, 2, 49L)));

    states.addGlobalGcBarriers(GlobalGCBarrierInfo.newBuilder().setBarrierTs(30));
    assertThat(GcWiring.safePointsFromBarriers(states.build()))
        .isEqualTo(new SafePoints(29, Map.of(1, 9L, 2, 29L)));
  }

  private static GCState.Builder keyspace(int id, long barrierTs) {
    return GCState.newBuilder()
        .setKeyspaceScope(KeyspaceScope.newBuilder().setKeyspaceId(id))
        .setIsKeyspaceLevelGc(true)
        .addGcBarriers(barrier(barrierTs));
  }

  private static GCBarrierInfo.Builder barrier(long ts) {
    return GCBarrierInfo.newBuilder().setBarrierTs(ts);
  }
}
