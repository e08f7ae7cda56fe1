package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.testing.Seeds;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.Event;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class WatchRegistryTest {
  private static final byte[] SMALL = new byte[1];
  private static final byte[] OVERFLOWING = new byte[(int) WatchRegistry.MAX_BACKLOG_BYTES];

  private final MvccState state = new MvccState(new ManualClock(0));
  private final Queue<Runnable> deliveryTasks = new ArrayDeque<>();
  private WatchRegistry watches = new WatchRegistry(state, deliveryTasks::add);

  /** Records revisions, and a compaction as a negative one. */
  private static class Recorder implements WatchListener {
    final List<Long> seen = new ArrayList<>();

    @Override
    public boolean onEvents(long revision, List<Event> events) {
      return seen.add(revision);
    }

    @Override
    public void onCompacted(long compactRevision) {
      seen.add(-compactRevision);
    }
  }

  @Seeds(20)
  void everyWatchGetsEachRevisionOnceHoweverLateDeliveryRuns(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Runnable> checks = new ArrayList<>();
    put(SMALL);
    for (int i = 0; i < 200; i++) {
      switch (random.nextInt(12)) {
        case 0 -> deliver();
        case 1 -> put(OVERFLOWING);
        case 2 -> {
          long start = random.nextBoolean() ? 0 : random.nextLong(2, state.revision() + 5);
          long first = start == 0 ? state.revision() + 1 : start;
          Recorder recorder = watch(start, new Recorder());
          checks.add(() -> assertThat(recorder.seen).isEqualTo(revisionsFrom(first)));
        }
        case 3 -> installSnapshotWithOneMoreWrite();
        default -> put(SMALL);
      }
      assertThat(deliveryTasks).hasSizeLessThan(2);
    }
    deliver();
    checks.forEach(Runnable::run);
  }

  @Test
  void compactionCancelsOnlyWatchesThatMissedEvents() {
    Recorder small = watch(0, new Recorder());
    Recorder large = new Recorder();
    watches.add(WatchSpec.prefix(MetaKv.key("large"), 0), large);
    for (int i = 0; i < 4; i++) {
      state.txn(write("large", OVERFLOWING), watches::publish);
      put(SMALL);
    }
    state.compact(9);
    deliver();
    assertThat(small.seen).containsExactly(3L, 5L, 7L, 9L);
    assertThat(large.seen).containsExactly(2L, -9L);
  }

  @Test
  void compactionUpToPassedRevisionKeepsWatchesAfterBacklogOverflow() {
    Recorder recorder = watch(0, new Recorder());
    put(SMALL);
    deliver();
    byte[] medium = new byte[1 << 10];
    for (long i = 0; i < 3 * WatchRegistry.MAX_BACKLOG_BYTES / medium.length; i++) {
      state.txn(write("k" + i, medium), watches::publish);
    }
    assertThat(watches.watchSafeRevision()).isEqualTo(2);
    state.compact(watches.watchSafeRevision());
    deliver();
    assertThat(watches.watchSafeRevision()).isEqualTo(state.revision());
    assertThat(recorder.seen).isEqualTo(revisionsFrom(2));
  }

  @Test
  void slowDeliveryDelaysProgressButDoesNotBlockWrites() throws Exception {
    watches = new WatchRegistry(state);
    CompletableFuture<Void> released = new CompletableFuture<>();
    Recorder slow =
        new Recorder() {
          @Override
          public boolean onEvents(long revision, List<Event> events) {
            released.orTimeout(1, TimeUnit.MINUTES).join();
            return super.onEvents(revision, events);
          }
        };
    watch(0, slow);
    for (int i = 0; i < 100; i++) {
      put(SMALL);
    }
    CompletableFuture<Long> progress = watches.deliveredRevision().toCompletableFuture();
    assertThat(progress).isNotDone();

    released.complete(null);
    assertThat(progress.get(1, TimeUnit.MINUTES)).isEqualTo(state.revision());
    assertThat(slow.seen).isEqualTo(revisionsFrom(2));
  }

  @Seeds(20)
  void keyBoundsSkipOnlyWatchesThatAChangeDoesNotTouch(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Recorder> recorders = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      recorders.add(new Recorder());
      watches.add(WatchSpec.prefix(MetaKv.key("k" + i), 0), recorders.getLast());
    }
    int[] keys = random.ints(0, 100).distinct().limit(3).toArray();
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (int key : keys) {
      request.addSuccess(MetaKv.putOp("k" + key, SMALL));
    }
    state.txn(request.build(), watches::publish);
    deliver();
    for (int i = 0; i < 10; i++) {
      boolean touched = false;
      for (int key : keys) {
        touched |= ("k" + key).startsWith("k" + i);
      }
      assertThat(recorders.get(i).seen).hasSize(touched ? 1 : 0);
    }
  }

  private List<Long> revisionsFrom(long first) {
    return LongStream.rangeClosed(first, state.revision()).boxed().toList();
  }

  private Recorder watch(long start, Recorder recorder) {
    watches.add(WatchSpec.prefix(MetaKv.key("k"), start), recorder);
    return recorder;
  }

  private void installSnapshotWithOneMoreWrite() {
    state.txn(write(SMALL), _ -> {});
    MetaSnapshot.Builder snapshot = MetaSnapshot.newBuilder();
    state.save(snapshot);
    state.restore(snapshot.build());
    watches.onRestored();
  }

  private void put(byte[] value) {
    state.txn(write(value), watches::publish);
  }

  private static TxnRequest write(byte[] value) {
    return write("k", value);
  }

  private static TxnRequest write(String key, byte[] value) {
    return TxnRequest.newBuilder().addSuccess(MetaKv.putOp(key, value)).build();
  }

  private void deliver() {
    while (!deliveryTasks.isEmpty()) {
      deliveryTasks.remove().run();
    }
  }
}
