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
  private final List<Runner> agents = IntStream.range(0, 3).mapToObj(Runner::new).toList();
  private final AgentPool pool = new AgentPool(agents, clock, failures::add);
  private final Semaphore disk = new Semaphore(0);

  /** An agent that runs its queued tasks, and detects two threads running it at once. */
  private final class Runner implements Agent {
    private final Worker worker;
    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicInteger iterations = new AtomicInteger();
    private final AtomicInteger closes = new AtomicInteger();
    private boolean ticks;
    private volatile boolean lingers;

    Runner(int number) {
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
    public boolean lingers() {
      return lingers;
    }

    @Override
    public boolean turn() {
      assertThat(running.getAndSet(true)).as("already running").isFalse();
      boolean worked = worker.turn();
      iterations.incrementAndGet();
      running.set(false);
      return worked;
    }

    @Override
    public long nextTurnNanos() {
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
      int atOnce = 1 + round % 4;
      for (int i = 0; i < atOnce; i++) {
        int first = round + i;
        agent(first).mailbox().offer(() -> relay(first, STEPS, arrived));
      }
      assertThat(arrived.tryAcquire(atOnce, TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
  }

  private void relay(int at, int steps, Semaphore arrived) {
    if (steps == 0) {
      arrived.release();
    } else {
      agent(at + steps).mailbox().passOn(() -> relay(at + steps, steps - 1, arrived));
    }
  }

  @Test
  void workPassedToAnotherAgentRunsOnTheSameThread() {
    await().atMost(TIMEOUT).until(this::isPassedOnWithinOneThread);
  }

  private boolean isPassedOnWithinOneThread() {
    CompletableFuture<Boolean> same = new CompletableFuture<>();
    agent(0)
        .mailbox()
        .offer(() -> {
          Thread first = Thread.currentThread();
          agent(1).mailbox().passOn(() -> same.complete(Thread.currentThread().equals(first)));
        });
    return same.join();
  }

  @Test
  void anAgentKeepsRunningWhileItsThreadIsBlockedInAnother() {
    Runner loop = agent(0);
    loop.mailbox()
        .offer(() -> {
          loop.ticks = true;
          agent(1).mailbox().passOn(disk::acquireUninterruptibly);
          agent(2).mailbox().passOn(disk::acquireUninterruptibly);
        });
    await().atMost(TIMEOUT).until(() -> disk.getQueueLength() == 2);

    int before = loop.iterations.get();
    await().atMost(TIMEOUT).until(() -> loop.iterations.get() > before + 3);
    assertAnswers(loop);
  }

  @Test
  void anAgentLingersUntilTheAwaitedIterationEnds() {
    for (int round = 0; round < ROUNDS; round++) {
      startLingering(false, () -> agent(0).lingers = false);
      assertAnswers(agent(0));
    }
  }

  @Test
  void anAgentLingersOnlyUntilItsDeadlineIfThatIterationHangs() {
    startLingering(true, disk::acquireUninterruptibly);
    await().atMost(TIMEOUT).until(disk::hasQueuedThreads);
    assertAnswers(agent(0));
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
              .passOn(() -> {
                started.complete(true);
                awaitedTask.run();
              });
        });
    assertThat(started).succeedsWithin(TIMEOUT);
  }

  @Test
  void anAgentThatThrowsIsReportedAndClosedWhileTheOthersContinue() {
    IllegalStateException broken = new IllegalStateException("an invariant");
    Runnable breaks =
        () -> {
          throw broken;
        };
    agent(0).mailbox().offer(() -> agent(1).mailbox().passOn(breaks));
    await().atMost(TIMEOUT).until(() -> agent(1).closes.get() == 1);

    assertThat(failures.poll()).isSameAs(broken);
    agent(1).mailbox().offer(breaks);
    assertAnswers(agent(0));
    assertAnswers(agent(2));
  }

  @Test
  void aStopDoesNotWaitForAnAgentThatHangs() {
    agent(1).mailbox().offer(disk::acquireUninterruptibly);
    await().atMost(TIMEOUT).until(disk::hasQueuedThreads);

    pool.stop(Duration.ofMillis(10));

    await().atMost(TIMEOUT).until(() -> agent(0).closes.get() + agent(2).closes.get() == 2);
    assertThat(agent(1).closes).hasValue(0);
  }

  private static void assertAnswers(Runner agent) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    agent.mailbox().offer(() -> answer.complete(true));
    assertThat(answer).succeedsWithin(TIMEOUT);
  }

  private Runner agent(int number) {
    return agents.get(number % agents.size());
  }
}
