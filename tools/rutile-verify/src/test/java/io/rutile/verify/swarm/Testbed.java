package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Region;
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

  /** PD's view of the regions; empty if it does not answer. */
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
    try {
      call.run();
      return true;
    } catch (RuntimeException e) {
      if (Clients.bearable(e)
          || e instanceof SnapshotTooOldException
          || e instanceof StatusRuntimeException) {
        return false;
      }
      throw e;
    }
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
    return toMap((raw ? connections.raw() : connections.db().snapshot()).scan(range).toList());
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
