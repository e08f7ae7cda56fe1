package io.rutile.txn.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WorkerPoolTest {
  @Test
  void highPriorityRunsBeforeNormalBeforeLow() throws InterruptedException {
    CountDownLatch gate = new CountDownLatch(1);
    CountDownLatch finished = new CountDownLatch(3);
    List<String> executed = new CopyOnWriteArrayList<>();
    try (WorkerPool pool = newPool(WorkerPool.threads("test"), 1, 100)) {
      pool.offer(Priority.NORMAL, () -> awaitUninterrupted(gate));
      while (pool.queued() > 0) {
        Thread.onSpinWait();
      }
      for (Priority priority : List.of(Priority.LOW, Priority.NORMAL, Priority.HIGH)) {
        pool.offer(
            priority,
            () -> {
              executed.add(priority.name());
              finished.countDown();
            });
      }
      gate.countDown();
      assertThat(finished.await(10, TimeUnit.SECONDS)).isTrue();
    }
    assertThat(executed).containsExactly("HIGH", "NORMAL", "LOW");
  }

  @Test
  void aFullPoolRejectsNewTasksButNotContinuations() {
    CountDownLatch gate = new CountDownLatch(1);
    List<String> executed = new CopyOnWriteArrayList<>();
    try (WorkerPool pool = newPool(WorkerPool.threads("test"), 1, 1)) {
      pool.offer(Priority.NORMAL, () -> awaitUninterrupted(gate));
      while (pool.queued() > 0) {
        Thread.onSpinWait();
      }
      assertThat(pool.offer(Priority.NORMAL, () -> executed.add("waits"))).isTrue();
      assertThat(pool.offer(Priority.NORMAL, () -> executed.add("refused"))).isFalse();
      pool.resume(Priority.NORMAL, () -> executed.add("continues"));
      gate.countDown();
    }
    assertThat(executed).containsExactly("waits", "continues");
  }

  @Test
  void resizingStartsAndStopsThreads() throws InterruptedException {
    List<Thread> started = new CopyOnWriteArrayList<>();
    ThreadFactory factory =
        task -> {
          Thread thread = new Thread(task);
          started.add(thread);
          return thread;
        };
    try (WorkerPool pool = newPool(factory, 1, 100)) {
      pool.resize(3, 100);
      CountDownLatch allRunning = new CountDownLatch(3);
      for (int i = 0; i < 3; i++) {
        pool.offer(
            Priority.NORMAL,
            () -> {
              allRunning.countDown();
              awaitUninterrupted(allRunning);
            });
      }
      assertThat(allRunning.await(10, TimeUnit.SECONDS)).isTrue();
      pool.resize(1, 100);
      await().until(() -> started.stream().filter(Thread::isAlive).count() == 1);
      CountDownLatch after = new CountDownLatch(1);
      pool.offer(Priority.NORMAL, after::countDown);
      assertThat(after.await(10, TimeUnit.SECONDS)).isTrue();
    }
    assertThat(started).hasSize(3).noneMatch(Thread::isAlive);
  }

  @Test
  void metricsReportTheCurrentThreadCount() {
    Map<String, Double> samples = new HashMap<>();
    try (WorkerPool pool = newPool(WorkerPool.threads("test"), 1, 100)) {
      PoolMetrics metrics = new PoolMetrics(pool, pool, List.of(pool));
      pool.resize(3, 100);
      metrics.read((name, labels, value) -> samples.put(name, value));
    }
    assertThat(samples).containsEntry("tikv_unified_read_pool_thread_count", 3.0);
  }

  @Test
  void aTaskThatFailsDoesNotEndItsThread() throws InterruptedException {
    CountDownLatch executed = new CountDownLatch(1);
    try (WorkerPool pool = newPool(WorkerPool.threads("test"), 1, 10)) {
      pool.offer(
          Priority.NORMAL,
          () -> {
            throw new IllegalStateException("expected by the test");
          });
      pool.offer(
          Priority.NORMAL,
          () -> {
            throw new StackOverflowError("expected by the test");
          });
      pool.offer(Priority.NORMAL, executed::countDown);
      assertThat(executed.await(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void aClosedPoolRejectsTasksAndRunsContinuationsInline() {
    WorkerPool pool = newPool(WorkerPool.threads("test"), 2, 10);
    pool.close();
    List<String> executed = new CopyOnWriteArrayList<>();
    assertThat(pool.offer(Priority.HIGH, () -> executed.add("new"))).isFalse();
    pool.resume(Priority.HIGH, () -> executed.add("continuation"));
    assertThat(executed).containsExactly("continuation");
  }

  @Test
  void aStuckTaskDoesNotBlockClose() {
    CountDownLatch gate = new CountDownLatch(1);
    List<String> executed = new CopyOnWriteArrayList<>();
    WorkerPool pool =
        new WorkerPool(
            WorkerPool.threads("test"),
            1,
            10,
            Clock.system(),
            new TaskTimes(new MetricRegistry(), "test"),
            1);
    pool.offer(Priority.NORMAL, () -> awaitUninterrupted(gate));
    while (pool.queued() > 0) {
      Thread.onSpinWait();
    }
    pool.offer(Priority.NORMAL, () -> executed.add("waited"));
    pool.close();
    assertThat(executed).containsExactly("waited");
    gate.countDown();
  }

  private static void awaitUninterrupted(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Workers poll the queues in different orders, so they can take each other's tasks. */
  @Test
  void noWorkerDiesUnderTasksOfMixedPriorities() {
    List<Thread> workers = new CopyOnWriteArrayList<>();
    ThreadFactory factory =
        task -> {
          workers.add(WorkerPool.threads("test").newThread(task));
          return workers.getLast();
        };
    AtomicInteger remaining = new AtomicInteger(3_000_000);
    try (WorkerPool pool = newPool(factory, 4, 100)) {
      for (int i = 0; i < 3; i++) {
        relay(pool, remaining);
      }
      await().atMost(2, TimeUnit.MINUTES).until(() -> remaining.get() <= 0);
      assertThat(workers).allMatch(Thread::isAlive);
    }
  }

  private static void relay(WorkerPool pool, AtomicInteger remaining) {
    int number = remaining.decrementAndGet();
    if (number > 0) {
      pool.resume(number % 2 == 0 ? Priority.HIGH : Priority.LOW, () -> relay(pool, remaining));
    }
  }

  private static WorkerPool newPool(ThreadFactory factory, int threads, int maxTasksPerWorker) {
    TaskTimes times = new TaskTimes(new MetricRegistry(), "");
    return new WorkerPool(factory, threads, maxTasksPerWorker, Clock.system(), times);
  }
}
