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
    CountDownLatch all = new CountDownLatch(3);
    List<String> ran = new CopyOnWriteArrayList<>();
    try (WorkerPool pool = new WorkerPool(WorkerPool.threads("test"), 1, 100, Clock.system())) {
      pool.offer(Priority.NORMAL, () -> awaitUninterrupted(gate));
      while (pool.queued() > 0) {
        Thread.onSpinWait();
      }
      for (Priority priority : List.of(Priority.LOW, Priority.NORMAL, Priority.HIGH)) {
        pool.offer(
            priority,
            () -> {
              ran.add(priority.name());
              all.countDown();
            });
      }
      gate.countDown();
      assertThat(all.await(10, TimeUnit.SECONDS)).isTrue();
    }
    assertThat(ran).containsExactly("HIGH", "NORMAL", "LOW");
  }

  @Test
  void aFullPoolRefusesNewTasksButNotContinuations() {
    CountDownLatch gate = new CountDownLatch(1);
    List<String> ran = new CopyOnWriteArrayList<>();
    try (WorkerPool pool = new WorkerPool(WorkerPool.threads("test"), 1, 1, Clock.system())) {
      pool.offer(Priority.NORMAL, () -> awaitUninterrupted(gate));
      while (pool.queued() > 0) {
        Thread.onSpinWait();
      }
      assertThat(pool.offer(Priority.NORMAL, () -> ran.add("waits"))).isTrue();
      assertThat(pool.offer(Priority.NORMAL, () -> ran.add("refused"))).isFalse();
      pool.resume(Priority.NORMAL, () -> ran.add("continues"));
      gate.countDown();
    }
    assertThat(ran).containsExactly("waits", "continues");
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
    try (WorkerPool pool = new WorkerPool(factory, 1, 100, Clock.system())) {
      pool.resize(3, 100);
      CountDownLatch together = new CountDownLatch(3);
      for (int i = 0; i < 3; i++) {
        pool.offer(
            Priority.NORMAL,
            () -> {
              together.countDown();
              awaitUninterrupted(together);
            });
      }
      assertThat(together.await(10, TimeUnit.SECONDS)).isTrue();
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
    Map<String, Double> shown = new HashMap<>();
    try (WorkerPool pool = new WorkerPool(WorkerPool.threads("test"), 1, 100, Clock.system())) {
      PoolMetrics metrics = new PoolMetrics(pool, pool, List.of(pool));
      pool.resize(3, 100);
      metrics.read((name, labels, value) -> shown.put(name, value));
    }
    assertThat(shown).containsEntry("tikv_unified_read_pool_thread_count", 3.0);
  }

  @Test
  void aTaskThatFailsDoesNotEndItsThread() throws InterruptedException {
    CountDownLatch ran = new CountDownLatch(1);
    try (WorkerPool pool = new WorkerPool(WorkerPool.threads("test"), 1, 10, Clock.system())) {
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
      pool.offer(Priority.NORMAL, ran::countDown);
      assertThat(ran.await(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void closedPoolsRefuseTasksAndRunContinuationsAtOnce() {
    WorkerPool pool = new WorkerPool(WorkerPool.threads("test"), 2, 10, Clock.system());
    pool.close();
    List<String> ran = new CopyOnWriteArrayList<>();
    assertThat(pool.offer(Priority.HIGH, () -> ran.add("new"))).isFalse();
    pool.resume(Priority.HIGH, () -> ran.add("continuation"));
    assertThat(ran).containsExactly("continuation");
  }

  @Test
  void aStuckTaskDoesNotBlockClose() {
    CountDownLatch gate = new CountDownLatch(1);
    List<String> ran = new CopyOnWriteArrayList<>();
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
    pool.offer(Priority.NORMAL, () -> ran.add("waited"));
    pool.close();
    assertThat(ran).containsExactly("waited");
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
    AtomicInteger left = new AtomicInteger(3_000_000);
    try (WorkerPool pool = new WorkerPool(factory, 4, 100, Clock.system())) {
      for (int i = 0; i < 3; i++) {
        relay(pool, left);
      }
      await().atMost(2, TimeUnit.MINUTES).until(() -> left.get() <= 0);
      assertThat(workers).allMatch(Thread::isAlive);
    }
  }

  private static void relay(WorkerPool pool, AtomicInteger left) {
    int number = left.decrementAndGet();
    if (number > 0) {
      pool.resume(number % 2 == 0 ? Priority.HIGH : Priority.LOW, () -> relay(pool, left));
    }
  }
}
