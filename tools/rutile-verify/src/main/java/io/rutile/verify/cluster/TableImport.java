package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.importer.ImportException;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Imports a new version of every key of a table as Lightning does: writes SSTs to the replicas of
 * each region, or to its leader alone, and has the leader ingest them.
 */
final class TableImport {
  /** The txn_source of Lightning's physical import, which change feeds filter out. */
  private static final long TXN_SOURCE = 1 << 16;

  private TableImport() {}

  /** The caller must have exclusive use of the table. */
  static void run(TableCluster cluster, History history, Table table, SplittableRandom random) {
    long commitTs = cluster.world().timestampAfterCommits();
    cluster.gc.acquireHold(commitTs);
    Map<String, Optional<String>> writes = new TreeMap<>();
    table.keys().forEach(key -> writes.put(key, Table.randomValue(random, key)));
    cluster.forEachRegion(
        table,
        slice -> {
          Context context = slice.context().toBuilder().setTxnSource(TXN_SOURCE).build();
          WriteBatch batch = batch(slice, commitTs, writes);
          return ingest(
              cluster,
              slice,
              slice.keys(),
              random,
              (store, meta) -> store.writeSst(meta, context, batch));
        });
    history.add(Change.INGEST, commitTs, cluster.world().timestamp(), writes);
    cluster.gc.releaseHold(commitTs);
  }

  private static WriteBatch batch(
      Slice slice, long commitTs, Map<String, Optional<String>> writes) {
    WriteBatch.Builder batch = WriteBatch.newBuilder().setCommitTs(commitTs);
    for (String key : slice.keys()) {
      Optional<String> value = Objects.requireNonNull(writes.get(key));
      batch
          .addPairsBuilder()
          .setKey(Latin1.toByteString(key))
          .setOp(value.isEmpty() ? Pair.OP.Delete : Pair.OP.Put)
          .setValue(Latin1.toByteString(value.orElse("")));
    }
    return batch.build();
  }

  /**
   * Makes one attempt to ingest these keys, and returns whether it succeeded.
   *
   * @param write writes the SSTs on a store
   */
  static boolean ingest(
      TableCluster cluster,
      Slice slice,
      List<String> keys,
      SplittableRandom random,
      BiFunction<StoreApi, SSTMeta, List<SSTMeta>> write) {
    if (keys.isEmpty()) {
      return true;
    }
    SSTMeta meta = meta(cluster.layout.api(), slice, keys, random);
    Context context = slice.context();
    // A TiKV replica panics if it lacks the SST.
    List<Peer> peers =
        random.nextBoolean() || cluster.coverage.hasTikv()
            ? slice.region().peers()
            : List.of(context.getPeer());
    List<SSTMeta> files = new ArrayList<>();
    try {
      for (Peer peer : peers) {
        files.clear();
        files.addAll(cluster.call(peer.getStoreId(), store -> write.apply(store, meta)));
      }
    } catch (ImportException e) {
      return false; // That replica has another epoch, or a full disk.
    }
    return cluster.callLeader(slice, store -> store.ingest(context, files));
  }

  private static SSTMeta meta(
      APIVersion api, Slice slice, List<String> keys, SplittableRandom random) {
    byte[] uuid = new byte[16];
    random.nextBytes(uuid);
    boolean encoded = !slice.table().raw() || api == APIVersion.V2;
    Function<String, ByteString> stored =
        key ->
            encoded
                ? ByteString.copyFrom(KeyCodec.encode(Latin1.bytes(key)))
                : Latin1.toByteString(key);
    return SSTMeta.newBuilder()
        .setUuid(ByteString.copyFrom(uuid))
        .setRegionId(slice.region().id())
        .setRegionEpoch(slice.region().epoch())
        .setApiVersion(api)
        .setRange(
            Range.newBuilder()
                .setStart(stored.apply(keys.getFirst()))
                .setEnd(stored.apply(keys.getLast())))
        .build();
  }
}
