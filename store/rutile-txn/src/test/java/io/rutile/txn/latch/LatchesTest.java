package io.rutile.txn.latch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.codec.Numbers;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LatchesTest {
  private final Latches latches = new Latches(1 << 10);
  private final List<String> woken = new ArrayList<>();

  private LatchRequest hold(String name, String... keys) {
    List<byte[]> encoded = new ArrayList<>();
    for (String key : keys) {
      encoded.add(key.getBytes());
    }
    return latches.prepare(encoded, () -> woken.add(name));
  }

  @Test
  void commandsWithoutSharedKeysDoNotWait() {
    LatchRequest a = hold("a", "k1", "k2");
    LatchRequest b = hold("b", "k3");
    assertThat(latches.acquire(a)).isTrue();
    assertThat(latches.acquire(b)).isTrue();
    latches.release(a);
    latches.release(b);
    assertThat(woken).isEmpty();
  }

  @Test
  void batchesOfConsecutiveKeysDoNotWaitThoughTheyShareSlots() {
    for (int batch = 0; batch < 50; batch++) {
      List<byte[]> keys = new ArrayList<>();
      for (int row = 0; row < 1_000; row++) {
        keys.add(Numbers.longBytes(batch * 1_000L + row));
      }
      assertThat(latches.acquire(latches.prepare(keys, () -> {}))).as("batch %d", batch).isTrue();
    }
    assertThat(latches.acquire(latches.prepare(List.of(Numbers.longBytes(7)), () -> {}))).isFalse();
  }

  @Test
  void waitersGetAKeyInFifoOrder() {
    LatchRequest first = hold("first", "k");
    LatchRequest second = hold("second", "k");
    LatchRequest third = hold("third", "k");
    assertThat(latches.acquire(first)).isTrue();
    assertThat(latches.acquire(second)).isFalse();
    assertThat(latches.acquire(third)).isFalse();
    latches.release(first);
    assertThat(woken).containsExactly("second");
    latches.release(second);
    latches.release(third);
    assertThat(woken).containsExactly("second", "third");
  }

  @Test
  void aWaiterForSeveralKeysIsWokenOnceByTheLast() {
    LatchRequest a = hold("a", "k1");
    LatchRequest b = hold("b", "k2");
    LatchRequest both = hold("both", "k2", "k1", "k1");
    latches.acquire(a);
    latches.acquire(b);
    assertThat(latches.acquire(both)).isFalse();
    latches.release(a);
    assertThat(woken).isEmpty();
    latches.release(b);
    assertThat(woken).containsExactly("both");
    latches.release(both);
    assertThat(latches.acquire(hold("later", "k1", "k2"))).isTrue();
  }

  @Test
  void aCommandWithoutKeysHasItsLatchesAtOnce() {
    LatchRequest none = hold("none");
    assertThat(latches.acquire(none)).isTrue();
    latches.release(none);
  }

  @Test
  void releasingAnUnheldLatchThrows() {
    LatchRequest unheld = hold("unheld", "k");
    assertThatThrownBy(() -> latches.release(unheld)).isInstanceOf(IllegalStateException.class);
  }

  /**
   * Runs commands with random keys on a few slots. No two may hold the same key, each must run
   * exactly once, and all slots must be free at the end.
   */
  @Test
  void randomCommandsExcludeEachOtherAndNoWakeUpIsLost() throws InterruptedException {
    int threads = 4;
    int commandsPerThread = 20_000;
    int keys = 24;
    Latches smallLatches = new Latches(4);
    AtomicInteger[] holderCounts = new AtomicInteger[keys];
    for (int i = 0; i < holderCounts.length; i++) {
      holderCounts[i] = new AtomicInteger();
    }
    ConcurrentLinkedQueue<Runnable> ready = new ConcurrentLinkedQueue<>();
    AtomicInteger violations = new AtomicInteger();
    CountDownLatch done = new CountDownLatch(threads * commandsPerThread);
    List<Thread> workers = new ArrayList<>();
    for (int t = 0; t < threads; t++) {
      Random random = new Random(0x51ED + t);
      workers.add(
          Thread.ofPlatform()
              .start(() -> {
                for (int i = 0; i < commandsPerThread; i++) {
                  new Command(
                          smallLatches,
                          randomKeys(random, keys),
                          holderCounts,
                          violations,
                          ready,
                          done)
                      .start();
                  Runnable next = ready.poll();
                  if (next != null) {
                    next.run();
                  }
                }
                while (done.getCount() > 0) {
                  Runnable next = ready.poll();
                  if (next != null) {
                    next.run();
                  } else {
                    Thread.onSpinWait();
                  }
                }
              }));
    }
    assertThat(done.await(60, TimeUnit.SECONDS)).as("commands that never ran").isTrue();
    for (Thread worker : workers) {
      worker.join();
    }
    assertThat(violations).hasValue(0);
    List<byte[]> allKeys = new ArrayList<>();
    for (int k = 0; k < keys; k++) {
      allKeys.add(new byte[] {(byte) k});
    }
    assertThat(smallLatches.acquire(smallLatches.prepare(allKeys, () -> {}))).isTrue();
  }

  private static List<byte[]> randomKeys(Random random, int keys) {
    List<byte[]> selected = new ArrayList<>();
    for (int n = 1 + random.nextInt(4); n > 0; n--) {
      selected.add(new byte[] {(byte) random.nextInt(keys)});
    }
    return selected;
  }

  private static final class Command {
    private final Latches latches;
    private final LatchRequest hold;
    private final int[] keys;
    private final AtomicInteger[] holderCounts;
    private final AtomicInteger violations;
    private final ConcurrentLinkedQueue<Runnable> ready;
    private final CountDownLatch done;

    Command(
        Latches latches,
        List<byte[]> keys,
        AtomicInteger[] holderCounts,
        AtomicInteger violations,
        ConcurrentLinkedQueue<Runnable> ready,
        CountDownLatch done) {
      this.latches = latches;
      this.holderCounts = holderCounts;
      this.violations = violations;
      this.ready = ready;
      this.done = done;
      this.keys = keys.stream().mapToInt(key -> key[0]).distinct().toArray();
      this.hold = latches.prepare(keys, () -> this.ready.add(this::run));
    }

    void start() {
      if (latches.acquire(hold)) {
        run();
      }
    }

    private void run() {
      for (int key : keys) {
        if (holderCounts[key].incrementAndGet() != 1) {
          violations.incrementAndGet();
        }
      }
      for (int key : keys) {
        holderCounts[key].decrementAndGet();
      }
      latches.release(hold);
      done.countDown();
    }
  }
}
