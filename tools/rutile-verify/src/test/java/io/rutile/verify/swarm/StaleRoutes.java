package io.rutile.verify.swarm;

import static io.rutile.verify.workload.Connections.withRetries;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.client.Bytes;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.verify.workload.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A client that keeps using stale routes. Whichever peer serves a request, under whichever old
 * epoch, must return every acknowledged write, and its own writes must be durable. Owned by: one
 * client thread, then the verifier.
 */
final class StaleRoutes implements Workload {
  private static final int ROUTES_PER_STEP = 6;

  private final Testbed bed;
  private final SplittableRandom random;
  private final Map<Integer, Set<Context>> routesByRange = new HashMap<>();
  private final Map<Integer, Bytes> latestByRange = new HashMap<>();
  private final Map<Bytes, Bytes> acknowledged = new HashMap<>();
  private final AtomicLong progress = new AtomicLong();
  private int steps;

  StaleRoutes(Testbed bed) {
    this.bed = bed;
    this.random = new SplittableRandom(bed.plan().seed());
  }

  void step() {
    int range = steps % Testbed.RANGES;
    Bytes key = Bytes.of(Keys.key("stale", steps++));
    Set<Context> known = routesByRange.computeIfAbsent(range, _ -> new LinkedHashSet<>());
    bed.regionOf(bed.api().regionKey(true, key))
        .map(RegionInfo::region)
        .ifPresent(region ->
            region.getPeersList().forEach(peer -> known.add(bed.api().context(region, peer))));
    if (Testbed.attempt(
        () -> bed.connections().raw().withTimeout(Duration.ofSeconds(2)).put(key, key))) {
      acknowledged.put(key, key);
      latestByRange.put(range, key);
    }
    List<Context> routes = new ArrayList<>(known);
    Collections.shuffle(routes, random);
    Bytes latest = latestByRange.get(range);
    for (int i = 0; latest != null && i < Math.min(ROUTES_PER_STEP, routes.size()); i++) {
      Context route = routes.get(i);
      Bytes probeKey = key.concat(Bytes.of("/" + i));
      bed.admin()
          .storeOf(route.getPeer())
          .ifPresent(store -> Testbed.attempt(() -> probeRoute(store, route, latest, probeKey)));
    }
  }

  private void probeRoute(Server store, Context route, Bytes latest, Bytes probeKey) {
    var stub =
        TikvGrpc.newBlockingStub(bed.cluster().channel(store))
            .withDeadlineAfter(2, TimeUnit.SECONDS);
    ByteString written = bed.api().requestKey(true, latest);
    RawGetResponse read =
        stub.rawGet(RawGetRequest.newBuilder().setContext(route).setKey(written).build());
    if (!read.hasRegionError() && read.getError().isEmpty()) {
      assertThat(read.getValue().toStringUtf8())
          .as("a read from %s through %s", store, route)
          .isEqualTo(latest.toUtf8());
    }
    ByteString key = bed.api().requestKey(true, probeKey);
    ByteString value = ByteString.copyFrom(probeKey.toByteArray());
    RawPutResponse write =
        stub.rawPut(
            RawPutRequest.newBuilder().setContext(route).setKey(key).setValue(value).build());
    if (!write.hasRegionError() && write.getError().isEmpty()) {
      acknowledged.put(probeKey, probeKey);
      progress.incrementAndGet();
    }
  }

  @Override
  public long progress() {
    return progress.get();
  }

  @Override
  public void verify() {
    Testbed.assertSameRows(
        "writes through old routes",
        withRetries(() -> bed.connections().raw().getAll(acknowledged.keySet())),
        acknowledged);
  }
}
