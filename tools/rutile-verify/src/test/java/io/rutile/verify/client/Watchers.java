package io.rutile.verify.client;

import static io.rutile.cli.testing.OneNode.LONG_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.codec.TimeStamp;
import io.rutile.client.Bytes;
import io.rutile.client.Change;
import io.rutile.client.Rutile;
import io.rutile.client.Watch;
import io.rutile.verify.workload.Connections;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/**
 * Three watches of the transactions' keys, which must agree. One is polled, one has a listener, and
 * one blocks a thread and is often reopened at its checkpoint. Thread-safe.
 */
final class Watchers {
  private static final Bytes PREFIX = Bytes.of(RecordedTxn.PREFIX);
  private static final int COMMITS_PER_REOPENING = 10;

  /**
   * The commit time that a watch covers before it is reopened. Behind a proxy, a reopened watch
   * waits a second for its first resolved ts, so more frequent reopenings would fall ever further
   * behind.
   */
  private static final long MIN_OPEN_MILLIS = 2_000;

  private final Watch polledWatch;
  private final Watch listenerWatch;
  private volatile Watch reopenedWatch;
  private final List<Change> polledChanges = new ArrayList<>();
  private final Queue<Change> listenerChanges = new ConcurrentLinkedQueue<>();
  private final Queue<Change> takenChanges = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Void> listener;
  private final CompletableFuture<Void> takeLoop;

  /** The watches end when their clients are closed. */
  Watchers(List<Rutile> clients, long fromTs, Executor callbacks, long seed) {
    polledWatch = clients.get(0).watch(PREFIX, fromTs);
    reopenedWatch = clients.get(1).watch(PREFIX, fromTs);
    listenerWatch = clients.get(2).watch(PREFIX, fromTs);
    listener = listenerWatch.listen(callbacks, listenerChanges::add);
    takeLoop =
        CompletableFuture.runAsync(
            () -> take(clients.get(1), new Random(seed)), Thread.ofPlatform().daemon()::start);
  }

  private void take(Rutile db, Random random) {
    long openedTs = reopenedWatch.checkpoint();
    try {
      while (true) {
        Change change =
            random.nextBoolean() ? reopenedWatch.take() : reopenedWatch.iterator().next();
        takenChanges.add(change);
        long openMillis = TimeStamp.physicalMillis(change.commitTimestamp() - openedTs);
        if (change.lastInCommit()
            && openMillis >= MIN_OPEN_MILLIS
            && random.nextInt(COMMITS_PER_REOPENING) == 0) {
          reopenedWatch.close();
          openedTs = reopenedWatch.checkpoint();
          reopenedWatch =
              Connections.withRetries(() -> db.watch(PREFIX, reopenedWatch.checkpoint()));
        }
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns a timestamp up to which every watch has delivered all changes. */
  synchronized long checkpoint() {
    try {
      for (var next = polledWatch.poll(Duration.ZERO);
          next.isPresent();
          next = polledWatch.poll(Duration.ZERO)) {
        polledChanges.add(next.get());
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    return Math.min(
        polledWatch.checkpoint(), Math.min(listenerWatch.checkpoint(), reopenedWatch.checkpoint()));
  }

  /** Returns all changes. Nothing may commit after {@code endTs}. */
  List<Change> changes(long endTs) {
    await()
        .atMost(LONG_TIMEOUT)
        .until(() -> {
          listener.getNow(null); // throws if the consumer has failed
          takeLoop.getNow(null);
          return checkpoint() >= endTs
              && Math.min(listenerChanges.size(), takenChanges.size()) >= polledChanges.size();
        });
    assertThat(listenerChanges)
        .as("the listener's changes")
        .containsExactlyElementsOf(polledChanges);
    assertThat(takenChanges)
        .as("the reopened watch's changes")
        .containsExactlyElementsOf(polledChanges);
    return polledChanges;
  }
}
