package io.rutile.verify.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.testing.SimCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a cluster has recovered: the regions cover the key space, each store holds exactly
 * its own regions with all acknowledged data, replicas are equal, and no data, Raft log or snapshot
 * file is left over.
 */
final class Convergence {
  private final CrashRun run;
  private final SimCluster cluster;
  private final Map<String, Optional<String>> acknowledged;
  private final Set<String> ingested;

  Convergence(CrashRun run, ClusterDriver driver) {
    this.run = run;
    this.cluster = run.cluster();
    this.acknowledged = driver.acknowledged();
    this.ingested = driver.ingested();
  }

  void await() {
    run.await(this::findProblem, () -> {});
  }

  private @Nullable String findProblem() {
    List<Region> regions =
        cluster.pd().reports().stream().map(RegionHeartbeatRequest::getRegion).toList();
    if (!coverKeySpace(regions)) {
      return "the regions do not cover the key space: " + regions;
    }
    for (int store = 0; store < cluster.size(); store++) {
      long storeId = cluster.storeId(store);
      List<Region> storeRegions =
          regions.stream()
              .filter(region ->
                  region.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == storeId))
              .toList();
      String problem = checkRecords(store, storeRegions);
      problem = problem == null ? checkData(store, storeRegions) : problem;
      if (problem != null) {
        return "store " + store + " " + problem;
      }
    }
    return null;
  }

  private static boolean coverKeySpace(List<Region> regions) {
    List<Region> sorted = new ArrayList<>(regions);
    sorted.sort(Comparator.comparing(region -> region.getStartKey().toByteArray(), Bytes.ORDER));
    ByteString next = ByteString.EMPTY;
    for (Region region : sorted) {
      if (!region.getStartKey().equals(next)) {
        return false;
      }
      next = region.getEndKey();
    }
    return !sorted.isEmpty() && next.isEmpty();
  }

  private @Nullable String checkRecords(int store, List<Region> storeRegions) {
    List<RegionLocalState> live =
        LocalRecords.regionStates(cluster.engine(store)).stream()
            .filter(state -> state.getState() != PeerState.Tombstone)
            .toList();
    if (!live.stream().map(RegionLocalState::getRegion).toList().equals(storeRegions)
        || live.stream().anyMatch(state -> state.getState() != PeerState.Normal)) {
      return "has " + live + " instead of " + storeRegions;
    }
    List<Long> logs = new ArrayList<>();
    cluster.log(store).forEachGroup(logs::add);
    logs.removeIf(id -> cluster.log(store).lastIndex(id) == 0);
    storeRegions.forEach(region -> logs.remove(region.getId()));
    if (!logs.isEmpty()) {
      return "keeps the Raft logs of regions " + logs;
    }
    try (Stream<Path> files = Files.list(run.snapshotDirectory(store))) {
      return files.findAny().map(file -> "keeps " + file).orElse(null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private @Nullable String checkData(int store, List<Region> storeRegions) {
    Map<String, String> expectedData = new TreeMap<>();
    storeRegions.forEach(region -> expectedData.putAll(expected(region)));
    for (Cf cf : Cf.data()) {
      Map<String, String> expected = new TreeMap<>(expectedData);
      Map<String, String> found = read(store, cf, Region.getDefaultInstance());
      if (cf == Cf.LOCK) {
        expected.keySet().removeAll(ingested);
        found.keySet().removeAll(ingested);
      }
      if (!found.equals(expected)) {
        return "has " + found + " in the " + cf + " CF instead of " + expected;
      }
    }
    return null;
  }

  /**
   * Returns a region's expected data. An unacknowledged write must be atomic, so the first
   * replica's default CF determines whether it is expected everywhere.
   */
  private Map<String, String> expected(Region region) {
    Peer first = region.getPeers(0);
    Map<String, String> expected = read(cluster.indexOf(first.getStoreId()), Cf.DEFAULT, region);
    byte[] start = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    acknowledged.forEach((key, value) -> {
      if (Bytes.inRange(key.getBytes(UTF_8), start, end)) {
        expected.compute(key, (_, _) -> value.orElse(null));
      }
    });
    return expected;
  }

  private Map<String, String> read(int store, Cf cf, Region range) {
    byte[] start = DataKeys.of(range.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(range.getEndKey().toByteArray());
    Map<String, String> found = new TreeMap<>();
    try (EngineIterator it = cluster.engine(store).iterator(cf, start, end, ReadOptions.DEFAULT)) {
      for (it.seekToFirst(); it.valid(); it.next()) {
        found.put(new String(DataKeys.origin(it.key()), UTF_8), new String(it.value(), UTF_8));
      }
    }
    return found;
  }
}
