package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.RutileException;
import io.rutile.base.testing.FirstSeed;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.client.Bytes;
import io.rutile.client.Change;
import io.rutile.client.ClientOptions;
import io.rutile.client.ConflictException;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.Watch;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that watches deliver exactly the committed history while regions split and merge, and
 * stores fail.
 */
@Tag("night")
class WatchFaultTest {
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(2);
  private static final int WRITERS = 2;
  private static final List<TransactionOptions> MODES =
      List.of(
          TransactionOptions.OPTIMISTIC,
          TransactionOptions.PESSIMISTIC,
          TransactionOptions.OPTIMISTIC.withAsyncCommit(false).withOnePhaseCommit(false));

  private final long seed = FirstSeed.get();
  private final Set<Write> acknowledged = ConcurrentHashMap.newKeySet();
  private final Set<Bytes> undeterminedValues = ConcurrentHashMap.newKeySet();
  private final Queue<Change> listenerChanges = new ConcurrentLinkedQueue<>();
  private volatile boolean writing = true;

  /** A committed write. Each transaction writes a unique value. */
  private record Write(long commitTs, Bytes key, Bytes value) {
    static final Comparator<Write> ORDER =
        Comparator.comparingLong(Write::commitTs).thenComparing(Write::key);

    static Write of(Change change) {
      return new Write(change.commitTimestamp(), change.key(), change.value().orElseThrow());
    }
  }

  @Test
  void everyWatchDeliversTheCommittedHistory(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, 3);
        Connections admin = new Connections(cluster.pdEndpoint());
        Rutile db = Rutile.connect(cluster.pdEndpoint());
        Rutile small =
            Rutile.connect(cluster.pdEndpoint(), ClientOptions.DEFAULT.withWatchMemory(100_000))) {
      cluster.await("three replicas", () -> admin.isReplicated(3));
      long fromTs = db.timestamp();
      Watch all = db.watch(Bytes.of("w/"), fromTs);
      CompletableFuture<Void> listener = all.listen(Runnable::run, listenerChanges::add);
      Watch narrow = db.watch(Bytes.of("w/4"), fromTs);
      Watch slow = small.watch(Bytes.of("w/"), fromTs);
      List<CompletableFuture<Void>> writers =
          IntStream.range(0, WRITERS)
              .mapToObj(writer ->
                  CompletableFuture.runAsync(() -> write(db, writer), Thread::startVirtualThread))
              .toList();
      try {
        injectFaults(cluster, admin);
      } finally {
        writing = false;
      }
      writers.forEach(CompletableFuture::join);
      long endTs = db.timestamp();
      await().atMost(LONG_TIMEOUT).until(() -> all.checkpoint() >= endTs);
      all.close();
      listener.join();

      List<Write> history = listenerChanges.stream().map(Write::of).toList();
      verify(history, db.snapshot(endTs).scan(Range.prefix(Bytes.of("w/"))).toList());
      assertThat(readUpTo(slow, endTs)).as("seed %d", seed).isEqualTo(history);
      assertThat(readUpTo(narrow, endTs))
          .as("seed %d", seed)
          .isEqualTo(
              history.stream().filter(write -> write.key().startsWith(Bytes.of("w/4"))).toList());
      long middle = history.get(history.size() / 2).commitTs();
      assertThat(readUpTo(db.watch(Bytes.of("w/"), middle), endTs))
          .as("seed %d", seed)
          .isEqualTo(history.stream().filter(write -> write.commitTs() > middle).toList());
    }
  }

  private void injectFaults(ClusterProcesses cluster, Connections admin) {
    try (PdHttp pd = new PdHttp(cluster.pdEndpoint(), null)) {
      for (String key : List.of("w/2", "w/45", "w/7")) {
        retryUntil(() -> admin.split(encodedKey(key)));
        awaitDelivery();
      }
      int killed = leaderOf("w/45", cluster, admin);
      cluster.kill(killed);
      awaitDelivery();
      cluster.restart(killed);
      cluster.awaitServing();
      for (String key : List.of("w/45", "w/7")) {
        retryUntil(() -> tryMerge(pd, admin, encodedKey(key)));
        awaitDelivery();
      }
      int paused = leaderOf("w/45", cluster, admin);
      cluster.pause(paused);
      awaitDelivery();
      cluster.kill(paused);
      retryUntil(() -> admin.split(encodedKey("w/5")));
      awaitDelivery();
    }
  }

  private static byte[] encodedKey(String key) {
    return KeyCodec.encode(Bytes.of(key).toByteArray());
  }

  private static int leaderOf(String key, ClusterProcesses cluster, Connections admin) {
    long storeId =
        await()
            .atMost(LONG_TIMEOUT)
            .until(() -> admin.leaderStoreOf(encodedKey(key)), Optional::isPresent)
            .orElseThrow();
    return IntStream.range(0, cluster.size())
        .filter(store -> admin.storeIdByAddress(cluster.address(store)) == storeId)
        .findFirst()
        .orElseThrow();
  }

  /** Waits until a number of further writes have been delivered. */
  private void awaitDelivery() {
    int target = acknowledged.size() + 100;
    await("seed " + seed).atMost(LONG_TIMEOUT).until(() -> listenerChanges.size() >= target);
  }

  private void write(Rutile db, int writer) {
    SplittableRandom random = new SplittableRandom(seed + writer);
    for (int number = 0; writing; number++) {
      Bytes value = Bytes.of(writer + "/" + number + " ".repeat(random.nextInt(400)));
      List<Bytes> keys =
          random.ints(random.nextInt(1, 4), 10, 100).mapToObj(key -> Bytes.of("w/" + key)).toList();
      try (Transaction txn = db.begin(MODES.get(random.nextInt(MODES.size())))) {
        keys.forEach(key -> txn.put(key, value));
        long commitTs = txn.commit();
        keys.forEach(key -> acknowledged.add(new Write(commitTs, key, value)));
      } catch (UndeterminedException e) {
        undeterminedValues.add(value);
      } catch (ConflictException | UnavailableException e) {
        // The transaction had no effect, which the final comparison will confirm.
      }
    }
  }

  private void verify(List<Write> delivered, List<KeyValue> finalState) {
    assertThat(delivered)
        .as("seed %d", seed)
        .isSortedAccordingTo(Write.ORDER)
        .doesNotHaveDuplicates();
    assertThat(
            delivered.stream()
                .filter(write -> !undeterminedValues.contains(write.value()))
                .toList())
        .as("seed %d", seed)
        .isEqualTo(acknowledged.stream().sorted(Write.ORDER).toList());
    Map<Bytes, KeyValue> replayed = new TreeMap<>();
    delivered.forEach(write -> replayed.put(write.key(), new KeyValue(write.key(), write.value())));
    assertThat(replayed.values()).as("seed %d", seed).containsExactlyElementsOf(finalState);
  }

  private static List<Write> readUpTo(Watch watch, long endTs) {
    List<Change> changes = new ArrayList<>();
    CompletableFuture<Void> listener = watch.listen(Runnable::run, changes::add);
    await().atMost(LONG_TIMEOUT).until(() -> listener.isDone() || watch.checkpoint() >= endTs);
    watch.close();
    listener.join();
    return changes.stream().map(Write::of).toList();
  }

  private static void retryUntil(Callable<Boolean> condition) {
    await().atMost(LONG_TIMEOUT).ignoreExceptionsInstanceOf(PdException.class).until(condition);
  }

  /**
   * Asks PD to merge the region that begins at the key into its left neighbor. Returns true once
   * the merge has happened.
   */
  private static boolean tryMerge(PdHttp pd, Connections source, byte[] startKey) {
    List<RegionInfo> regions = source.regions();
    for (int i = 1; i < regions.size(); i++) {
      byte[] start = regions.get(i).region().getStartKey().toByteArray();
      if (Arrays.equals(start, startKey)) {
        requestMerge(pd, regions.get(i), regions.get(i - 1));
        return false;
      }
    }
    return true;
  }

  /** PD rejects the request while an earlier operator is in progress. */
  private static void requestMerge(PdHttp pd, RegionInfo source, RegionInfo target) {
    try {
      String unused =
          pd.post(
              "/pd/api/v1/operators",
              Map.of(
                  "name", "merge-region",
                  "source_region_id", source.region().getId(),
                  "target_region_id", target.region().getId()));
    } catch (RutileException e) {
      // The next poll requests the merge again.
    }
  }
}
