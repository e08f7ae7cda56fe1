package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.store.testing.SimCluster;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Deletes all versions of a table, bypassing transactions. The caller must have exclusive use of
 * the table.
 */
record TableDeletions(MovementCluster cluster, History history) {
  /** Deletes through Raft, region by region. */
  void deleteRange(Table table) {
    long fromTs = cluster.world.placement.timestamp();
    cluster.forEachRegion(
        table,
        slice -> {
          DeleteRangeRequest request =
              DeleteRangeRequest.newBuilder()
                  .setContext(slice.context())
                  .setStartKey(ByteString.copyFrom(slice.start()))
                  .setEndKey(ByteString.copyFrom(slice.end()))
                  .build();
          return Responses.succeeded(
              cluster.callLeader(slice, store -> store.deletions().deleteRange(request)));
        });
    record(Change.DELETE_RANGE, table, fromTs);
  }

  /** Deletes store by store. No replica may lag, or it would apply older writes afterwards. */
  void destroyRange(Table table) {
    SimCluster stores = cluster.world.cluster;
    stores.allowDifferentReplicas();
    long fromTs = cluster.world.placement.timestamp();
    UnsafeDestroyRangeRequest request =
        UnsafeDestroyRangeRequest.newBuilder()
            .setStartKey(ByteString.copyFrom(table.range().start()))
            .setEndKey(ByteString.copyFrom(table.range().end()))
            .build();
    for (int i = 0; i < stores.size(); i++) {
      while (!Responses.succeeded(
          cluster.callStore(
              stores.storeId(i), store -> store.deletions().unsafeDestroyRange(request)))) {
        Fiber.current().sleep(SimWorld.SECOND);
      }
    }
    record(table.belongsToTidb() ? Change.DROP_TABLE : Change.DESTROY_RANGE, table, fromTs);
  }

  private void record(Change change, Table table, long fromTs) {
    Map<String, Optional<String>> writes = new TreeMap<>();
    table.keys().forEach(key -> writes.put(key, Optional.empty()));
    history.add(change, fromTs, cluster.world.placement.timestamp(), writes);
  }
}
