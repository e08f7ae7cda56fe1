package io.rutile.verify.swarm;

import static io.rutile.verify.workload.Connections.withRetries;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.KeyRange;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.verify.workload.ClusterFollower;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.awaitility.Awaitility;

/** Follows the cluster as TiCDC does. Replaying the feed must give the cluster's contents. */
final class ChangeFeed implements Workload {
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(20);

  private final Testbed bed;
  private final ClusterFollower follower;

  // Owned by the client that resolves locks, and after it has ended, by the verifier.
  private long lastResolved;
  private long advancedNanos = System.nanoTime();

  ChangeFeed(Testbed bed) {
    this.bed = bed;
    withRetries(() -> {
      bed.holdGc("feed", 1);
      return true;
    });
    follower =
        new ClusterFollower(
            bed.connections().pd(),
            address -> bed.cluster().channel(bed.cluster().storeAt(address)),
            bed.plan().hasTikv());
  }

  void step() {
    assertThat(follower.violations()).as("violations of the CDC protocol").isEmpty();
    Testbed.attempt(() -> bed.holdGc("feed", Math.max(1, follower.resolved() - 1)));
  }

  /**
   * An abandoned lock holds back the resolved ts until a reader resolves it, so this resolves locks
   * as TiCDC does.
   */
  void resolveLocksIfStalled() {
    long resolved = follower.resolved();
    if (resolved != lastResolved) {
      lastResolved = resolved;
      advancedNanos = System.nanoTime();
    } else if (System.nanoTime() - advancedNanos > STALL_TIMEOUT.toNanos()) {
      bed.connections().resolveLocks(bed.api().keyspace(false), KeyRange.ALL);
      advancedNanos = System.nanoTime();
    }
  }

  @Override
  public long progress() {
    return follower.resolved();
  }

  @Override
  public void verify() {
    long now = withRetries(bed.connections().db()::timestamp);
    Awaitility.await()
        .dontCatchUncaughtExceptions()
        .forever()
        .until(() -> {
          resolveLocksIfStalled();
          return follower.resolved() >= now;
        });
    Map<Bytes, Bytes> replayed = new HashMap<>();
    follower
        .take(now)
        .forEach((key, row) -> {
          if (row.getOpType() == Row.OpType.PUT) {
            replayed.put(
                Bytes.of(bed.api().keyspace(false).fromResponse(key)),
                Bytes.of(row.getValue().toByteArray()));
          }
        });
    Map<Bytes, Bytes> stored =
        Testbed.toMap(
            withRetries(() -> bed.connections().db().snapshot(now).scan(Range.all()).toList()));
    // A feed delivers ingested rows only if it happens to rescan their region.
    stored
        .keySet()
        .removeIf(key -> key.toUtf8().contains("/ingest/") && !replayed.containsKey(key));
    Testbed.assertSameRows("the change feed", replayed, stored);
    assertThat(follower.violations()).as("violations of the CDC protocol").isEmpty();
  }

  @Override
  public void close() {
    follower.close();
  }
}
