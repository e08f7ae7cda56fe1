package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Flashes a table back as TiDB does: prepares all its regions, takes a commit ts, then rewrites
 * them. Each request is retried through faults until it succeeds.
 */
final class TableFlashback {
  private static final long MAX_PAUSE_NANOS = 2 * World.SECOND;

  private final TableCluster cluster;
  private final World world;
  private final History history;

  TableFlashback(TableCluster cluster, History history) {
    this.cluster = cluster;
    this.world = cluster.world();
    this.history = history;
  }

  /**
   * Flashes the table back to a random version. The caller must have exclusive use of the table.
   */
  void run(Table table, SplittableRandom random) {
    long version = randomVersion(table, random);
    cluster.gc.acquireHold(version);
    long startTs = world.timestamp();
    cluster.forEachRegion(table, slice -> prepare(slice, version, startTs));
    long commitTs = world.timestamp();
    Fiber.current().sleep(random.nextLong(MAX_PAUSE_NANOS));
    cluster.forEachRegion(table, slice -> finish(slice, version, startTs, commitTs));
    Map<String, Optional<String>> writes = new TreeMap<>();
    table.keys().forEach(key -> writes.put(key, history.valueAt(key, version)));
    history.add(Change.FLASHBACK, commitTs, commitTs, writes);
    cluster.gc.releaseHold(version);
    world.probes.hit("flashback");
  }

  /**
   * Picks a flashback version: not before the safe point, nor before the table's last range
   * deletion.
   */
  private long randomVersion(Table table, SplittableRandom random) {
    List<Long> candidates = new ArrayList<>();
    for (Version version :
        history.versions(RandomChoices.oneOf(random, table.keys())).descendingMap().values()) {
      candidates.add(Math.max(version.doneTs(), cluster.gc.safePoint()));
      if (version.change().erases() || version.change() == Change.RESTORE) {
        break;
      }
    }
    return candidates.isEmpty()
        ? world.timestamp()
        : Math.min(world.timestamp(), RandomChoices.oneOf(random, candidates));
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
    // FlashbackNotPrepared is expected after an attempt whose response was lost. The history check
    // detects any other cause.
    return !response.hasRegionError() || response.getRegionError().hasFlashbackNotPrepared();
  }
}
