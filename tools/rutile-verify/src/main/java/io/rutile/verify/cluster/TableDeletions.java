package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Deletes all versions of a table, bypassing transactions. The caller must have exclusive use of
 * the table.
 */
record TableDeletions(TableCluster cluster, History history) {
  private static final long MAX_PAUSE_NANOS = 12 * World.SECOND;

  /**
   * Deletes through Raft: first the keys around {@code key}, and later the whole table. Other
   * clients see the table partly deleted in between.
   */
  void deleteRange(Table table, String key, SplittableRandom random) {
    long fromTs = cluster.world().timestampAfterCommits();
    byte[] start = random.nextInt(4) == 0 ? table.range().start() : Latin1.bytes(key);
    byte[] end = random.nextInt(4) == 0 ? table.range().end() : Bytes.next(Latin1.bytes(key));
    deleteByRegion(table, new KeyRange(start, end));
    Fiber.current().sleep(random.nextLong(MAX_PAUSE_NANOS));
    deleteByRegion(table, table.range());
    record(Change.DELETE_RANGE, table, fromTs);
  }

  private void deleteByRegion(Table table, KeyRange range) {
    cluster.forEachRegion(
        table,
        slice -> {
          KeyRange keys = range.intersection(new KeyRange(slice.start(), slice.end()));
          DeleteRangeRequest request =
              DeleteRangeRequest.newBuilder()
                  .setContext(slice.context())
                  .setStartKey(ByteString.copyFrom(keys.start()))
                  .setEndKey(ByteString.copyFrom(keys.end()))
                  .build();
          return keys.isEmpty()
              || Responses.succeeded(
                  cluster.callLeader(slice, store -> store.deleteRange(request)));
        });
  }

  /** Deletes store by store. No replica may lag, or it would apply older writes afterwards. */
  void destroyRange(Table table) {

    long fromTs = cluster.world().timestampAfterCommits();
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
