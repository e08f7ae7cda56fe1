package io.rutile.store.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.clock.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AgentPoolTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int ROUNDS = 20_000;
  private static final int STEPS = 5;

  private final Clock clock = Clock.system();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final List<TestAgent> agents = IntStream.range(0, 3).mapToObj(TestAgent::new).toList();
  private final AgentPool pool = new AgentPool(agents, clock, failures::add);
  private final Semaphore disk = new Semaphore(0);

  /** An agent that runs its queued tasks, and detects two threads running it at once. */
  private final class TestAgent implements Agent {
    private final Worker worker;
    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicInteger iterations = new AtomicInteger();
    private final AtomicInteger closes = new AtomicInteger();
    private boolean ticks;
    private volatile boolean lingers;

    TestAgent(int number) {
      worker = new Worker("agent-" + number);
    }

    @Override
    public String name() {
      return worker.name();
    }

    @Override
    public Mailbox<Runnable> mailbox() {
      return worker.mailbox();
    }

    @Override
    public boolean shouldLinger() {
      return lingers;
    }

    @Override
    public boolean runOnce() {
      assertThat(running.getAndSet(true)).as("already running").isFalse();
      boolean worked = worker.runOnce();
      iterations.incrementAndGet();
      running.set(false);
      return worked;
    }

    @Override
    public long nextRunNanos() {
      return ticks ? clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(2) : Long.MAX_VALUE;
    }

    @Override
    public void close() {
      closes.incrementAndGet();
    }
  }

  @BeforeEach
  void start() {
    pool.start();
  }

  @AfterEach
  void eachAgentIsClosedOnce() {
    disk.release(agents.size());
    pool.stop(TIMEOUT);
    assertThat(agents).allSatisfy(agent -> assertThat(agent.closes).hasValue(1));
    assertThat(failures).isEmpty();
  }

  /** No timer is set, so a missed wakeup would leave a command queued forever. */
  @Test
  void noWakeupIsLostAndNoAgentRunsOnTwoThreads() throws InterruptedException {
    Semaphore arrived = new Semaphore(0);
    for (int round = 0; round < ROUNDS; round++) {
      int concurrency = 1 + round % 4;
      for (int i = 0; i < concurrency; i++) {
        int first = round + i;
        agent(first).mailbox().offer(() -> relay(first, STEPS, arrived));
      }
      assertThat(arrived.tryAcquire(concurrency, TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
  }

  private void relay(int agentIndex, int steps, Semaphore arrived) {
    if (steps == 0) {
      arrived.release();
    } else {
      agent(agentIndex + steps)
          .mailbox()
          .offerWithoutWakeup(() -> relay(agentIndex + steps, steps - 1, arrived));
    }
  }

  @Test
  void workPassedToAnotherAgentRunsOnTheSameThread() {
    await().atMost(TIMEOUT).until(this::handoffStaysOnOneThread);
  }

  private boolean handoffStaysOnOneThread() {
    CompletableFuture<Boolean> sameThread = new CompletableFuture<>();
    agent(0)
        .mailbox()
        .offer(() -> {
          Thread first = Thread.currentThread();
          agent(1)
              .mailbox()
              .offerWithoutWakeup(() -> sameThread.complete(Thread.currentThread().equals(first)));
        });
    return sameThread.join();
  }

  @Test
  void anAgentKeepsRunningWhileItsThreadIsBlockedInAnother() {
    TestAgent loop = agent(0);
    loop.mailbox()
        .offer(() -> {
          loop.ticks = true;
          agent(1).mailbox().offerWithoutWakeup(disk::acquireUninterruptibly);
          agent(2).mailbox().offerWithoutWakeup(disk::acquireUninterruptibly);
        });
    await().atMost(TIMEOUT).until(() -> disk.getQueueLength() == 2);

    int before = loop.iterations.get();
    await().atMost(TIMEOUT).until(() -> loop.iterations.get() > before + 3);
    assertResponsive(loop);
  }

  @Test
  void anAgentLingersUntilTheAwaitedIterationEnds() {
    for (int round = 0; round < ROUNDS; round++) {
      startLingering(false, () -> agent(0).lingers = false);
      assertResponsive(agent(0));
    }
  }

  @Test
  void anAgentLingersOnlyUntilItsDeadlineIfThatIterationHangs() {
    startLingering(true, disk::acquireUninterruptibly);
    await().atMost(TIMEOUT).until(disk::hasQueuedThreads);
    assertResponsive(agent(0));
  }

  @Test
  void aStopEndsTheLingering() {
    startLingering(false, () -> {});
    pool.stop(TIMEOUT);
    assertThat(agent(0).closes).hasValue(1);
  }

  private void startLingering(boolean hasDeadline, Runnable awaitedTask) {
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    agent(0)
        .mailbox()
        .offer(() -> {
          agent(0).lingers = true;
          agent(0).ticks = hasDeadline;
          agent(1)
              .mailbox()
              .offerWithoutWakeup(() -> {
                started.complete(true);
                awaitedTask.run();
              });
        });
    assertThat(started).succeedsWithin(TIMEOUT);
  }

  @Test
  void anAgentThatThrowsIsReportedAndClosedWhileTheOthersContinue() {
    IllegalStateException failure = new IllegalStateException("an invariant");
    Runnable failingTask =
        () -> {
          throw failure;
        };
    agent(0).mailbox().offer(() -> agent(1).mailbox().offerWithoutWakeup(failingTask));
    await().atMost(TIMEOUT).until(() -> agent(1).closes.get() == 1);

    assertThat(failures.poll()).isSameAs(failure);
    agent(1).mailbox().offer(failingTask);
    assertResponsive(agent(0));
    assertResponsive(agent(2));
  }

  @Test
  void aStopDoesNotWaitForAnAgentThatHangs() {
    agent(1).mailbox().offer(disk::acquireUninterruptibly);
    await().atMost(TIMEOUT).until(disk::hasQueuedThreads);

    pool.stop(Duration.ofMillis(10));

    await().atMost(TIMEOUT).until(() -> agent(0).closes.get() + agent(2).closes.get() == 2);
    assertThat(agent(1).closes).hasValue(0);
  }

  private static void assertResponsive(TestAgent agent) {
    CompletableFuture<Boolean> response = new CompletableFuture<>();
    agent.mailbox().offer(() -> response.complete(true));
    assertThat(response).succeedsWithin(TIMEOUT);
  }

  private TestAgent agent(int number) {
    return agents.get(number % agents.size());
  }
}
