package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.verify.cluster.MovementCluster.Slice;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Flashes a table back as TiDB does: prepares all its regions, takes a commit ts, then rewrites
 * them. Each request is repeated until it succeeds, whatever befalls the cluster meanwhile.
 */
final class TableFlashback {
  private final MovementCluster cluster;
  private final SimWorld world;
  private final CommitHistory history;

  TableFlashback(MovementCluster cluster, CommitHistory history) {
    this.cluster = cluster;
    this.world = cluster.world;
    this.history = history;
  }

  /** The caller must have the table for itself. */
  void run(Table table, SplittableRandom random) {
    List<CommitHistory.Version> changes =
        history.changes(cluster.garbage.safePoint(), Long.MAX_VALUE);
    if (changes.isEmpty()) {
      return;
    }
    long version = changes.get(random.nextInt(changes.size())).commitTs();
    cluster.garbage.begin(version);
    long startTs = world.placement.timestamp();
    cluster.forEachRegion(table, slice -> prepare(slice, version, startTs));
    long commitTs = world.placement.timestamp();
    cluster.forEachRegion(table, slice -> finish(slice, version, startTs, commitTs));
    Map<String, Optional<String>> writes = new TreeMap<>();
    table.keys().forEach(key -> writes.put(key, history.valueAt(key, version)));
    history.add(commitTs, writes, CommitHistory.Origin.FLASHBACK);
    cluster.garbage.end(version);
    world.probes.hit("flashback");
  }

  private boolean prepare(Slice slice, long version, long startTs) {
    PrepareFlashbackToVersionRequest request =
        PrepareFlashbackToVersionRequest.newBuilder()
            .setContext(slice.context())
            .setStartKey(ByteString.copyFrom(slice.start()))
            .setEndKey(ByteString.copyFrom(slice.end()))
            .setVersion(version)
            .setStartTs(startTs)
            .build();
    PrepareFlashbackToVersionResponse response =
        cluster.callLeader(slice, store -> store.txn().prepareFlashbackToVersion(request));
    require(response.getError().isEmpty(), "flashback cannot prepare: " + response.getError());
    return !response.hasRegionError();
  }

  private boolean finish(Slice slice, long version, long startTs, long commitTs) {
    FlashbackToVersionRequest request =
        FlashbackToVersionRequest.newBuilder()
            .setContext(slice.context())
            .setStartKey(ByteString.copyFrom(slice.start()))
            .setEndKey(ByteString.copyFrom(slice.end()))
            .setVersion(version)
            .setStartTs(startTs)
            .setCommitTs(commitTs)
            .build();
    FlashbackToVersionResponse response =
        cluster.callLeader(slice, store -> store.txn().flashbackToVersion(request));
    require(response.getError().isEmpty(), "flashback cannot finish: " + response.getError());
    // "Not prepared" follows an attempt whose response was lost. The history tells if it did not.
    return !response.hasRegionError() || response.getRegionError().hasFlashbackNotPrepared();
  }
}
