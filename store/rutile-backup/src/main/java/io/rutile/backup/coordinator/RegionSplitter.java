package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.RutileException;
import io.rutile.client.internal.route.RegionWalk;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pre-splits the target at the boundaries of a backup's files and scatters the new regions, so that
 * the stores share the load and no region has to split right after the restore. This is only an
 * optimization: a restore is correct with any region layout. Used once, by one thread.
 */
final class RegionSplitter {
  private static final Logger LOG = LoggerFactory.getLogger(RegionSplitter.class);
  private static final int SPLITS_PER_REQUEST = 64;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration SCATTER_TIMEOUT = Duration.ofMinutes(2);

  private final ClusterClient cluster;
  private final CoordinatorContext context;
  private final KeyFormat keys;
  private final NavigableSet<byte[]> boundaries = new TreeSet<>(Bytes.ORDER);
  private final List<Long> regionIds = new ArrayList<>();

  RegionSplitter(ClusterClient cluster, CoordinatorContext context, KeyFormat keys) {
    this.cluster = cluster;
    this.context = context;
    this.keys = keys;
  }

  void splitAndScatter(List<FileGroup> groups) {
    groups.forEach(group -> boundaries.add(keys.encode(group.span().start())));
    boundaries.remove(Bytes.EMPTY);
    if (boundaries.isEmpty()) {
      return;
    }
    context
        .regionWalk(cluster)
        .run(boundaries.first(), Bytes.next(boundaries.last()), this::split)
        .ifPresent(reason -> LOG.warn("failed to pre-split regions for restore: {}", reason));
    try {
      scatter();
    } catch (RutileException e) {
      LOG.warn("failed to scatter regions for restore: {}", StoreErrors.transientMessage(e));
    }
  }

  private Optional<String> split(RegionWalk.Slice slice) {
    byte[] start = slice.region().getStartKey().toByteArray();
    byte[] end = slice.region().getEndKey().toByteArray();
    List<ByteString> splitKeys =
        boundaries.tailSet(start, false).stream()
            .takeWhile(key -> Bytes.inRange(key, start, end))
            .limit(SPLITS_PER_REQUEST)
            .map(keys::decode)
            .toList();
    if (splitKeys.isEmpty()) {
      if (boundaries.contains(start)) {
        regionIds.add(slice.region().getId());
      }
      return Optional.empty();
    }
    cluster.split(
        SplitRegionRequest.newBuilder()
            .setContext(slice.context())
            .setIsRawKv(keys.raw())
            .addAllSplitKeys(splitKeys)
            .build());
    return Optional.of("region " + slice.region().getId() + " has not split");
  }

  private void scatter() {
    if (regionIds.isEmpty() || cluster.storeIds().size() < 2) {
      return;
    }
    cluster.scatter(regionIds);
    long deadline = context.clock().monotonicNanos() + SCATTER_TIMEOUT.toNanos();
    for (long regionId : regionIds) {
      while (context.clock().monotonicNanos() - deadline < 0
          && cluster.hasRunningOperator(regionId)) {
        context.sleep(POLL_INTERVAL);
      }
    }
  }
}
