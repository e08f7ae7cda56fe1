package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.UnavailableException;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.verify.workload.Clients;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A running cluster, as faults, workloads and checks see it. */
record Testbed(
    Plan plan,
    Path directory,
    Cluster cluster,
    Admin admin,
    Supervisor supervisor,
    Connections connections) {
  /** The key space has this many ranges, whose regions never merge with each other. */
  static final int RANGES = Keys.SPLITS.size() + 1;

  Api api() {
    return plan.api();
  }

  /** Returns PD's view of the regions, or an empty list if PD does not respond. */
  List<RegionInfo> regions() {
    return connections
        .pd()
        .scanRegions(new byte[0], new byte[0], 0)
        .copy()
        .orTimeout(3, TimeUnit.SECONDS)
        .exceptionally(_ -> List.of())
        .join();
  }

  /** The region of a raw or encoded key. */
  Optional<RegionInfo> regionOf(byte[] key) {
    return regions().stream().filter(info -> contains(info.region(), key)).findFirst();
  }

  static boolean contains(Region region, byte[] key) {
    return Range.of(
            Bytes.of(region.getStartKey().toByteArray()),
            Bytes.of(region.getEndKey().toByteArray()))
        .contains(Bytes.of(key));
  }

  /** Returns false if the call fails in a way that faults or GC explain. */
  static boolean attempt(Runnable call) {
    return failureOf(call).isEmpty();
  }

  private static Optional<RuntimeException> failureOf(Runnable call) {
    try {
      call.run();
      return Optional.empty();
    } catch (RuntimeException e) {
      if (Clients.isTolerable(e)
          || e instanceof SnapshotTooOldException
          || e instanceof StatusRuntimeException) {
        return Optional.of(e);
      }
      throw e;
    }
  }

  /**
   * Retries a call until it succeeds. Gives up before the supervisor does, so that the cause is
   * reported.
   */
  static void retry(Runnable call) {
    long deadline = System.nanoTime() + Supervisor.TIMEOUT.minusMinutes(1).toNanos();
    for (var failure = failureOf(call); failure.isPresent(); failure = failureOf(call)) {
      if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
        throw new AssertionError("a call keeps failing", failure.get());
      }
      LockSupport.parkNanos(Supervisor.POLL.toNanos());
    }
  }

  Channel channel(Peer peer) {
    return cluster.channel(
        admin.storeOf(peer).orElseThrow(() -> new UnavailableException("unknown store")));
  }

  TikvGrpc.TikvBlockingStub stub(Peer peer) {
    return TikvGrpc.newBlockingStub(channel(peer)).withDeadlineAfter(20, TimeUnit.SECONDS);
  }

  /** Keeps GC from passing a timestamp. */
  void holdGc(String service, long timestamp) {
    long _ =
        PdClient.await(
            connections
                .pd()
                .updateServiceGcSafePoint(service, Duration.ofDays(1).toSeconds(), timestamp));
  }

  Map<Bytes, Bytes> scan(boolean raw, Range range) {
    return toMap(reader(raw).scan(range).toList());
  }

  KeyReader reader(boolean raw) {
    return raw ? connections.raw() : connections.db().snapshot();
  }

  static Map<Bytes, Bytes> toMap(List<KeyValue> rows) {
    return rows.stream().collect(Collectors.toMap(KeyValue::key, KeyValue::value));
  }

  /** Compares without printing megabytes of values. */
  static void assertSameRows(String what, Map<Bytes, Bytes> found, Map<Bytes, Bytes> expected) {
    List<String> wrong =
        Stream.concat(expected.keySet().stream(), found.keySet().stream())
            .distinct()
            .filter(key -> !Objects.equals(found.get(key), expected.get(key)))
            .map(key ->
                key
                    + (!found.containsKey(key)
                        ? " is missing"
                        : expected.containsKey(key) ? " is wrong" : " is unexpected"))
            .sorted()
            .toList();
    assertThat(wrong.stream().limit(10))
        .as("%s: %d of %d rows", what, wrong.size(), expected.size())
        .isEmpty();
  }
}
