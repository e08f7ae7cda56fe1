package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.importer.ImportException;
import io.rutile.importer.PairWriter;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.verify.cluster.MovementCluster.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Imports a new version of every key of a table as Lightning does: writes SSTs to the replicas of
 * each region, or to its leader alone, and has the leader ingest them.
 */
final class TableImport {
  /** Lightning's physical import, which change feeds leave out. */
  private static final long TXN_SOURCE = 1 << 16;

  /**
   * An import's versions carry {@code commitTs}, but appear at some time up to {@code doneTs}. In
   * between, the source has no repeatable snapshot.
   */
  record Window(long commitTs, long doneTs) {}

  private final MovementCluster cluster;
  private final SimWorld world;
  private final CommitHistory history;
  private final List<Window> windows = new ArrayList<>();

  TableImport(MovementCluster cluster, CommitHistory history) {
    this.cluster = cluster;
    this.world = cluster.world;
    this.history = history;
  }

  /** The caller must have the table for itself. */
  void run(Table table, SplittableRandom random) {
    long commitTs = world.placement.timestamp();
    Window open = new Window(commitTs, Long.MAX_VALUE);
    windows.add(open);
    cluster.garbage.begin(commitTs);
    Map<String, Optional<String>> writes = new TreeMap<>();
    table.keys().forEach(key -> writes.put(key, Table.anyValue(random, key, commitTs)));
    cluster.forEachRegion(table, slice -> ingest(slice, batch(slice, commitTs, writes), random));
    history.add(commitTs, writes, CommitHistory.Origin.IMPORT);
    cluster.garbage.end(commitTs);
    windows.set(windows.indexOf(open), new Window(commitTs, world.placement.timestamp()));
    world.probes.hit("import");
  }

  /** Whether an import was running at any time from {@code fromTs} to {@code toTs}. */
  boolean ranBetween(long fromTs, long toTs) {
    return windows.stream().anyMatch(one -> one.commitTs() <= toTs && one.doneTs() > fromTs);
  }

  private static WriteBatch batch(
      Slice slice, long commitTs, Map<String, Optional<String>> writes) {
    WriteBatch.Builder batch = WriteBatch.newBuilder().setCommitTs(commitTs);
    writes.forEach((key, value) -> {
      ByteString userKey = ByteString.copyFromUtf8(key);
      if (Bytes.inRange(userKey.toByteArray(), slice.start(), slice.end())) {
        batch.addPairs(
            Pair.newBuilder()
                .setKey(userKey)
                .setOp(value.isEmpty() ? Pair.OP.Delete : Pair.OP.Put)
                .setValue(ByteString.copyFromUtf8(value.orElse(""))));
      }
    });
    return batch.build();
  }

  private boolean ingest(Slice slice, WriteBatch batch, SplittableRandom random) {
    if (batch.getPairsCount() == 0) {
      return true;
    }
    SSTMeta meta = meta(slice, batch, random);
    Context context = slice.context().toBuilder().setTxnSource(TXN_SOURCE).build();
    List<Peer> peers = random.nextBoolean() ? slice.region().peers() : List.of(context.getPeer());
    List<SSTMeta> files = new ArrayList<>();
    try {
      for (Peer peer : peers) {
        files.clear();
        files.addAll(cluster.call(peer.getStoreId(), store -> write(store, meta, context, batch)));
      }
    } catch (ImportException e) {
      return false; // That replica has another epoch, or a full disk.
    }
    return cluster.callLeader(
        slice, store -> store.importer().ingest(context, files).thenApply(Objects::isNull));
  }

  private static SSTMeta meta(Slice slice, WriteBatch batch, SplittableRandom random) {
    byte[] uuid = new byte[16];
    random.nextBytes(uuid);
    return SSTMeta.newBuilder()
        .setUuid(ByteString.copyFrom(uuid))
        .setRegionId(slice.region().id())
        .setRegionEpoch(slice.region().epoch())
        .setRange(
            Range.newBuilder()
                .setStart(encodedKey(batch.getPairsList().getFirst()))
                .setEnd(encodedKey(batch.getPairsList().getLast())))
        .build();
  }

  private static ByteString encodedKey(Pair pair) {
    return ByteString.copyFrom(KeyCodec.encode(pair.getKey().toByteArray()));
  }

  private static List<SSTMeta> write(
      MovementStore store, SSTMeta meta, Context context, WriteBatch batch) {
    try (PairWriter<WriteBatch> writer = store.importer().write(meta, context)) {
      writer.write(batch);
      return writer.finish();
    }
  }
}
