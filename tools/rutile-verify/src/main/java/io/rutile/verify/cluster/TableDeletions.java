package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Deletes all versions of a table, bypassing transactions. The caller must have exclusive use of
 * the table.
 */
record TableDeletions(TableCluster cluster, History history) {
  /** Deletes through Raft, region by region. */
  void deleteRange(Table table) {
    long fromTs = cluster.world().timestamp();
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
              cluster.callLeader(slice, store -> store.deleteRange(request)));
        });
    record(Change.DELETE_RANGE, table, fromTs);
  }

  /** Deletes store by store. No replica may lag, or it would apply older writes afterwards. */
  void destroyRange(Table table) {

    long fromTs = cluster.world().timestamp();
    UnsafeDestroyRangeRequest request =
        UnsafeDestroyRangeRequest.newBuilder()
            .setStartKey(ByteString.copyFrom(table.range().start()))
            .setEndKey(ByteString.copyFrom(table.range().end()))
            .build();
    for (long storeId : cluster.storeIds()) {
      while (!Responses.succeeded(
          cluster.callStore(storeId, store -> store.unsafeDestroyRange(request)))) {
        Fiber.current().sleep(World.SECOND);
      }
    }
    record(table.belongsToTidb() ? Change.DROP_TABLE : Change.DESTROY_RANGE, table, fromTs);
  }

  private void record(Change change, Table table, long fromTs) {
    Map<String, Optional<String>> writes = new TreeMap<>();
    table.keys().forEach(key -> writes.put(key, Optional.empty()));
    history.add(change, fromTs, cluster.world().timestamp(), writes);
  }
}
