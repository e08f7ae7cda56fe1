package io.rutile.verify.swarm;

import static io.rutile.verify.workload.Connections.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.verify.workload.ClusterFollower;
import java.util.HashMap;
import java.util.Map;
import org.awaitility.Awaitility;

/** Follows the cluster as TiCDC does. Replaying the feed must give the cluster's contents. */
final class ChangeFeed implements Workload {
  private final Testbed bed;
  private final ClusterFollower follower;

  ChangeFeed(Testbed bed) {
    this.bed = bed;
    patiently(() -> {
      bed.holdGc("feed", 1);
      return true;
    });
    follower =
        new ClusterFollower(
            bed.connections().pd(),
            address -> bed.cluster().channel(bed.cluster().storeAt(address)));
  }

  void step() {
    assertThat(follower.wrong()).as("violations of the CDC protocol").isEmpty();
    Testbed.attempt(() -> bed.holdGc("feed", Math.max(1, follower.resolved() - 1)));
  }

  @Override
  public long progress() {
    return follower.resolved();
  }

  @Override
  public void verify() {
    long now = patiently(bed.connections().db()::timestamp);
    Awaitility.await()
        .dontCatchUncaughtExceptions()
        .forever()
        .until(() -> follower.resolved() >= now);
    Map<Bytes, Bytes> replayed = new HashMap<>();
    follower
        .take(now)
        .forEach((key, row) ->
            replayed.put(Bytes.of(key.toByteArray()), Bytes.of(row.getValue().toByteArray())));
    Map<Bytes, Bytes> stored =
        Testbed.toMap(
            patiently(() -> bed.connections().db().snapshot(now).scan(Range.all()).toList()));
    // A feed delivers ingested rows only if it happens to rescan their region.
    stored
        .keySet()
        .removeIf(key -> key.toUtf8().contains("/ingest/") && !replayed.containsKey(key));
    Testbed.assertSameRows("the change feed", replayed, stored);
    assertThat(follower.wrong()).as("violations of the CDC protocol").isEmpty();
  }

  @Override
  public void close() {
    follower.close();
  }
}
