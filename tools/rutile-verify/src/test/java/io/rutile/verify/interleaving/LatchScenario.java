package io.rutile.verify.interleaving;

import io.rutile.txn.latch.LatchRequest;
import io.rutile.txn.latch.Latches;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Two threads start three commands on two keys that share a latch slot. A command that has to wait
 * is run by the thread that releases its last latch. The scenario is small so that more of its
 * interleavings are covered.
 *
 * <p>Fails if two commands hold one key at the same time, if a command does not run exactly once (a
 * lost or duplicate wake-up), or if a latch is still held at the end.
 */
public final class LatchScenario implements Runnable {
  private static final int KEYS = 2;
  private static final byte[] LEFT = {0};
  private static final byte[] RIGHT = {1};
  private static final List<List<byte[]>> COMMANDS =
      List.of(List.of(LEFT), List.of(LEFT), List.of(RIGHT, LEFT));

  @Override
  public void run() {
    Run run = new Run();
    Thread other = new Thread(() -> run.begin(0));
    other.start();
    run.begin(1);
    run.begin(2);
    try {
      other.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    run.check();
  }

  private static final class Run {
    private final Latches latches = new Latches(1);
    private final AtomicIntegerArray holders = new AtomicIntegerArray(KEYS);
    private final AtomicIntegerArray runs = new AtomicIntegerArray(COMMANDS.size());
    private final LatchRequest[] holds = new LatchRequest[COMMANDS.size()];

    Run() {
      for (int i = 0; i < holds.length; i++) {
        int command = i;
        holds[i] = latches.prepare(COMMANDS.get(i), () -> process(command));
      }
    }

    void begin(int command) {
      if (latches.acquire(holds[command])) {
        process(command);
      }
    }

    private void process(int command) {
      List<byte[]> keys = COMMANDS.get(command);
      for (byte[] key : keys) {
        require(holders.incrementAndGet(key == LEFT ? 0 : 1) == 1, "two commands on one key");
      }
      runs.incrementAndGet(command);
      for (byte[] key : keys) {
        holders.lazySet(key == LEFT ? 0 : 1, 0);
      }
      latches.release(holds[command]);
    }

    void check() {
      for (int i = 0; i < COMMANDS.size(); i++) {
        require(runs.get(i) == 1, "command " + i + " ran " + runs.get(i) + " times");
      }
      require(latches.acquire(latches.prepare(List.of(LEFT, RIGHT), () -> {})), "latch not free");
    }

    private static void require(boolean condition, String message) {
      if (!condition) {
        throw new IllegalStateException(message);
      }
    }
  }
}
