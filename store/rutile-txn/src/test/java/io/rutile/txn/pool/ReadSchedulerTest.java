package io.rutile.txn.pool;

import static io.rutile.txn.pool.Priority.HIGH;
import static io.rutile.txn.pool.Priority.LOW;
import static io.rutile.txn.pool.Priority.NORMAL;
import static io.rutile.txn.pool.ReadScheduler.SLICE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.data.Percentage.withPercentage;

import io.rutile.base.clock.ManualTimers;
import io.rutile.txn.pool.TaskSpec.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Drives the scheduler on virtual time, with clients that each run one statement after another. */
class ReadSchedulerTest {
  private static final long MICROS = 1_000;
  private static final long MILLIS = 1_000 * MICROS;
  private static final long SECONDS = 1_000 * MILLIS;
  private static final int SLOTS = 4;
  private static final int FLOW_PERMITS = 2 * SLOTS + ReadScheduler.EXTRA_PERMITS;
  private static final long QUOTA = 256 << 20;

  /** How many tasks of a statement TiDB has in flight. */
  private static final int CONCURRENCY = 15;

  private final ManualTimers time = new ManualTimers(0);
  private final ReadScheduler scheduler = new ReadScheduler(SLOTS, () -> QUOTA);
  private long statements;
  private long usedNanos;
  private long wastedNanos;
  private int switches;
  private int started;
  private int maxStarted;
  private long heldBytes;
  private long maxHeldBytes;

  private final class Client {
    Priority priority = NORMAL;
    Share share = Share.DEFAULT;
    Kind kind = Kind.QUERY;
    final int tasks;
    final long taskNanos;

    /** The memory that a task holds at its end. It grows evenly. */
    long taskBytes;

    long pauseNanos;
    boolean cancelled;
    long ranNanos;
    int completed;
    long maxLatency;
    private long beganNanos;
    private int unsent;
    private int unfinished;

    Client(int tasks, long taskNanos) {
      this.tasks = tasks;
      this.taskNanos = taskNanos;
    }

    Client at(Priority value) {
      priority = value;
      return this;
    }

    Client in(String group, double weight) {
      share = new Share(group, weight);
      return this;
    }

    Client holding(long bytes) {
      taskBytes = bytes;
      return this;
    }

    Client pausing(long nanos) {
      pauseNanos = nanos;
      return this;
    }

    Client lookups() {
      kind = Kind.LOOKUP;
      return this;
    }

    Client start() {
      long id = kind == Kind.LOOKUP ? TaskSpec.NO_STATEMENT : ++statements;
      TaskSpec spec = new TaskSpec(priority, share, kind, id, () -> cancelled, false);
      beganNanos = time.monotonicNanos();
      unsent = tasks;
      unfinished = tasks;
      for (int i = Math.min(tasks, CONCURRENCY); i > 0; i--) {
        send(spec);
      }
      dispatch(null);
      return this;
    }

    void send(TaskSpec spec) {
      unsent--;
      scheduler.add(new SimTask(spec, spec, this), false);
    }

    void onTaskDone(TaskSpec spec) {
      if (--unfinished == 0) {
        completed++;
        maxLatency = Math.max(maxLatency, time.monotonicNanos() - beganNanos);
        if (!cancelled) {
          time.after(pauseNanos, this::start);
        }
      } else if (unsent > 0) {
        send(spec);
      }
    }
  }

  private final class SimTask extends ReadScheduler.Task {
    final TaskSpec original;
    final Client client;
    long done;
    long bytes;

    SimTask(TaskSpec spec, TaskSpec original, Client client) {
      super(spec);
      this.original = original;
      this.client = client;
    }

    void runSlice() {
      if (done == 0) {
        maxStarted = Math.max(maxStarted, ++started);
      }
      long nanos = client.cancelled ? 1 : Math.min(SLICE_NANOS, client.taskNanos - done);
      time.after(nanos, () -> endSlice(nanos));
    }

    private void endSlice(long nanos) {
      done += nanos;
      usedNanos += nanos;
      client.ranNanos += nanos;
      hold((long) ((double) client.taskBytes * done / client.taskNanos));
      if (done == client.taskNanos || client.cancelled) {
        finish(nanos);
        client.onTaskDone(original);
      } else {
        switch (scheduler.endSlice(this, nanos, bytes)) {
          case CONTINUE -> runSlice();
          case SUSPEND -> {}
          case RESTART -> {
            wastedNanos += done;
            scheduler.add(new SimTask(spec.restarted(), original, client), false);
            finish(0);
          }
        }
      }
      dispatch(this);
    }

    private void hold(long now) {
      heldBytes += now - bytes;
      bytes = now;
      maxHeldBytes = Math.max(maxHeldBytes, heldBytes);
    }

    private void finish(long nanos) {
      scheduler.finish(this, nanos);
      started--;
      hold(0);
    }
  }

  private void dispatch(SimTask yielding) {
    while (scheduler.next() instanceof SimTask task) {
      switches += task.done > 0 && task != yielding ? 1 : 0;
      task.runSlice();
    }
  }

  private List<Client> sessions(int count, int tasks, long taskNanos, Priority priority) {
    return IntStream.range(0, count)
        .mapToObj(_ -> new Client(tasks, taskNanos).at(priority).start())
        .toList();
  }

  private static double ranNanos(List<Client> clients) {
    return clients.stream().mapToLong(client -> client.ranNanos).sum();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 12, 200})
  void aShortQueryWaitsTwoSlicesAtMostBesideLongOnes(int sessions) {
    sessions(sessions, 15, 3 * SECONDS, NORMAL);
    time.advanceNanos(10 * SECONDS);
    Client client = new Client(1, 300 * MICROS).pausing(7 * MILLIS).start();
    time.advanceNanos(10 * SECONDS);
    assertThat(client.completed).isGreaterThan(1000);
    assertThat(client.maxLatency).isLessThanOrEqualTo(2 * SLICE_NANOS + client.taskNanos);
  }

  /** The long queries take all permits, by their number or by their memory. */
  @ParameterizedTest
  @CsvSource({"100, 0", "8, 128"})
  void aSlowLookupDoesNotWaitForLongQueriesToEnd(int sessions, long megabytes) {
    for (int i = 0; i < sessions; i++) {
      new Client(1, 20 * SECONDS).holding(megabytes << 20).start();
    }
    time.advanceNanos(10 * SECONDS);
    List<Client> lookups =
        IntStream.range(0, 3)
            .mapToObj(_ -> new Client(1, 10 * MILLIS).lookups().pausing(50 * MILLIS).start())
            .toList();
    time.advanceNanos(5 * SECONDS);
    assertThat(lookups).allMatch(client -> client.completed > 40);
    assertThat(lookups).allMatch(client -> client.maxLatency < 60 * MILLIS);
  }

  private List<Client> lookups(int count, long taskNanos) {
    return IntStream.range(0, count)
        .mapToObj(_ -> new Client(1, taskNanos).lookups().start())
        .toList();
  }

  /** Batch gets on a cold disk, from more clients than there are permits. */
  @ParameterizedTest
  @CsvSource({"64, 7", "200, 7", "200, 12", "200, 40"})
  void aFloodOfSlowLookupsLosesLittle(int clients, long taskMillis) {
    lookups(clients, taskMillis * MILLIS);
    time.advanceNanos(20 * SECONDS);
    assertThat(wastedNanos).isLessThan(usedNanos / 20);
  }

  @Test
  void aPastFloodOfSlowLookupsDoesNotDelayShortQueries() {
    List<Client> flood = lookups(200, 7 * MILLIS);
    time.advanceNanos(30 * SECONDS);
    flood.forEach(client -> client.cancelled = true);
    sessions(50, 1, 3 * SECONDS, NORMAL);
    time.advanceNanos(10 * SECONDS);
    Client client = new Client(1, 300 * MICROS).pausing(7 * MILLIS).start();
    time.advanceNanos(60 * SECONDS);
    assertThat(client.completed).isGreaterThan(5000);
    assertThat(client.maxLatency).isLessThanOrEqualTo(2 * SLICE_NANOS + client.taskNanos);
  }

  @Test
  void slowLookupsKeepTheirShareWhileQueriesHoldMuchMemory() {
    for (int i = 0; i < SLOTS; i++) {
      new Client(1, 20 * SECONDS).holding(QUOTA / 5).start();
    }
    time.advanceNanos(10 * SECONDS);
    List<Client> lookups = lookups(8, 20 * MILLIS);
    time.advanceNanos(5 * SECONDS);
    assertThat(lookups.stream().mapToInt(client -> client.completed).sum()).isGreaterThan(700);
  }

  /** With equal shares, all would reach their deadline unfinished, and again on every retry. */
  @Test
  void manyOfABurstOfLongQueriesMeetTheirDeadline() {
    List<Client> burst =
        IntStream.range(0, FLOW_PERMITS)
            .mapToObj(_ -> new Client(1, 7 * SECONDS).pausing(100 * SECONDS).start())
            .toList();
    time.advanceNanos(60 * SECONDS);
    assertThat(burst.stream().filter(client -> client.completed > 0)).hasSizeGreaterThan(15);
  }

  @ParameterizedTest
  @CsvSource({"QUERY, 7", "QUERY, 9", "LOOKUP, 3", "LOOKUP, 5"})
  void readsThatEnterALevelDoNotOvertakeThoseWaitingThere(Kind kind, long taskMillis) {
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      Client client = new Client(1, taskMillis * MILLIS + i * MICROS);
      client.kind = kind;
      clients.add(client.start());
    }
    time.advanceNanos(10 * SECONDS);
    assertThat(clients.stream().map(client -> client.completed)).allMatch(count -> count > 100);
  }

  /** More clients than permits, so that new tasks must wait for one. */
  @ParameterizedTest
  @CsvSource({"58, 58", "100, 40", "100, 90", "100, 190"})
  void aStatementOfManyTasksGetsPermitsAmongNewcomers(int clients, long taskMillis) {
    for (int i = 0; i < clients; i++) {
      new Client(1, taskMillis * MILLIS + i * 37L * MICROS).start();
    }
    time.advanceNanos(5 * SECONDS);
    Client paged = new Client(10, 19 * MILLIS).start();
    long roundNanos = clients * taskMillis * MILLIS / SLOTS;
    time.advanceNanos(2L * paged.tasks * roundNanos);
    assertThat(paged.completed).isPositive();
  }

  @ParameterizedTest
  @CsvSource({"LOOKUP, QUERY", "QUERY, LOOKUP"})
  void aFloodOfOneKindLeavesTheOtherItsShare(Kind flooding, Kind slow) {
    List<Client> others = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      Client flood = new Client(1, 1500 * MICROS);
      flood.kind = flooding;
      flood.start();
      Client other = new Client(1, SECONDS);
      other.kind = slow;
      others.add(other.start());
    }
    time.advanceNanos(10 * SECONDS);
    assertThat(ranNanos(others)).isGreaterThan(0.3 * SLOTS * 10 * SECONDS);
  }

  /** Batch gets on a cold disk raise the p99 themselves, which turns pacing on. */
  @Test
  void slowLookupsAreNotPaced() {
    scheduler.setPacedSlots(1);
    List<Client> lookups = lookups(SLOTS, 300 * MILLIS);
    time.advanceNanos(3 * SECONDS);
    assertThat(lookups).allMatch(client -> client.completed >= 9);
  }

  @Test
  void aMediumQueryPassesLongOnes() {
    sessions(12, 15, 3 * SECONDS, NORMAL);
    time.advanceNanos(2 * SECONDS);
    Client client = new Client(2, 20 * MILLIS).pausing(50 * MILLIS).start();
    time.advanceNanos(10 * SECONDS);
    assertThat(client.completed).isGreaterThan(90);
    assertThat(client.maxLatency).isLessThan(60 * MILLIS);
  }

  @Test
  void aStatementOfManyShortTasksCountsAsLong() {
    Client paged = new Client(1_000_000, MILLIS).start();
    time.advanceNanos(SECONDS);
    long before = paged.ranNanos;
    List<Client> fresh = sessions(15, 1, MILLIS, NORMAL);
    time.advanceNanos(5 * SECONDS);
    assertThat(ranNanos(fresh) / (paged.ranNanos - before)).isCloseTo(16, withPercentage(5));
  }

  @Test
  void aHighQueryIsBarelySlowedByLowOnes() {
    sessions(12, 4, SECONDS, LOW);
    time.advanceNanos(SECONDS);
    Client high = new Client(4, SECONDS).at(HIGH).start();
    time.advanceNanos(10 * SECONDS);
    assertThat(high.completed).isGreaterThan(8);
    assertThat(high.maxLatency).isLessThan(1100 * MILLIS);
  }

  @ParameterizedTest
  @CsvSource({"HIGH, NORMAL, 8", "NORMAL, LOW, 8", "HIGH, LOW, 64"})
  void prioritiesSetShares(Priority upper, Priority lower, double ratio) {
    List<Client> many = sessions(20, 15, SECONDS, lower);
    List<Client> one = sessions(1, 1000, SECONDS, upper);
    time.advanceNanos(30 * SECONDS);
    assertThat(ranNanos(one) / ranNanos(many)).isCloseTo(ratio, withPercentage(5));
  }

  /** A group gains nothing by sending more statements, or shorter ones. */
  @ParameterizedTest
  @CsvSource({"1, 1", "0.25, 1", "1, 500", "0.25, 500"})
  void groupsShareByWeight(double weight, long taskMillis) {
    List<Client> flood =
        IntStream.range(0, 100)
            .mapToObj(_ -> new Client(1, taskMillis * MILLIS).in("flood", weight).start())
            .toList();
    Client other = new Client(1000, SECONDS).in("other", 1).start();
    time.advanceNanos(20 * SECONDS);
    assertThat(ranNanos(flood) / other.ranNanos).isCloseTo(weight, withPercentage(5));
  }

  @Test
  void anIdleGroupSavesNoCredit() {
    new Client(1, MILLIS).in("late", 1).pausing(100 * SECONDS).start();
    Client busy = new Client(1000, SECONDS).start();
    time.advanceNanos(20 * SECONDS);
    long before = busy.ranNanos;
    Client late = new Client(1000, SECONDS).in("late", 1).start();
    time.advanceNanos(SECONDS);
    assertThat(late.ranNanos).isCloseTo(busy.ranNanos - before, withPercentage(5));
  }

  @ParameterizedTest
  @CsvSource({"1, 16, 3000", "12, 4, 300", "30, 15, 50", "200, 1, 20", "200, 4, 8"})
  void longQueriesAloneLoseLittle(int sessions, int tasks, long taskMillis) {
    sessions(sessions, tasks, taskMillis * MILLIS, NORMAL);
    time.advanceNanos(30 * SECONDS);
    long capacity = SLOTS * 30 * SECONDS;
    assertThat(usedNanos - wastedNanos).isGreaterThan(capacity * 96 / 100);
    assertThat((long) switches).isLessThan(sessions == 1 ? 1 : capacity / (4 * MILLIS));
    assertThat(maxStarted).isLessThanOrEqualTo(FLOW_PERMITS + SLOTS);
  }

  @Test
  void suspendedTasksHoldBoundedMemory() {
    long bytes = QUOTA / 8;
    List<Client> clients =
        IntStream.range(0, 30)
            .mapToObj(_ -> new Client(4, 200 * MILLIS).holding(bytes).start())
            .toList();
    time.advanceNanos(60 * SECONDS);
    assertThat(maxHeldBytes).isLessThan(QUOTA / 4 + SLOTS * bytes);
    assertThat(clients).allMatch(client -> client.completed > 0);
    assertThat(wastedNanos).isLessThan(usedNanos / 20);
  }

  @Test
  void cancelledTasksEndFirstWhereverTheyWait() {
    List<Client> low = sessions(100, 2, SECONDS, LOW);
    time.advanceNanos(SECONDS);
    sessions(12, 15, SECONDS, HIGH);
    time.advanceNanos(SECONDS);
    low.forEach(client -> client.cancelled = true);
    scheduler.sweep();
    time.advanceNanos(2 * SLICE_NANOS);
    assertThat(low).allMatch(client -> client.completed == 1);
  }

  @Test
  void thePaceLimitsOnlyLongStatementsBelowHighPriority() {
    scheduler.setPacedSlots(1);
    List<Client> paced = sessions(3, 1000, SECONDS, NORMAL);
    time.advanceNanos(10 * SECONDS);
    assertThat(ranNanos(paced)).isCloseTo(10.0 * SECONDS, withPercentage(5));
    Client high = new Client(3, SECONDS).at(HIGH).start();
    time.advanceNanos(1010 * MILLIS);
    assertThat(high.completed).isEqualTo(1);
  }

  /** The long queries need two slots, and would take all permits by their number or memory. */
  @ParameterizedTest
  @CsvSource({"0, 50", "16, 1000"})
  void aBacklogOfPacedQueriesDoesNotBlockOthers(long megabytes, long maxMillis) {
    scheduler.setPacedSlots(1);
    for (int i = 0; i < 120; i++) {
      Client report = new Client(1, 500 * MILLIS).holding(megabytes << 20).pausing(30 * SECONDS);
      time.after(i * 250L * MILLIS, report::start);
    }
    Client medium = new Client(1, 10 * MILLIS).pausing(50 * MILLIS).start();
    time.advanceNanos(60 * SECONDS);
    assertThat(medium.completed).isGreaterThan(500);
    assertThat(medium.maxLatency).isLessThan(maxMillis * MILLIS);
  }

  @Test
  void aBacklogLiftsThePacingLimitForEveryGroup() {
    scheduler.setPacedSlots(1);
    sessions(50, 1, SECONDS, NORMAL);
    time.advanceNanos(10 * SECONDS);
    Client other = new Client(1, SECONDS).in("other", 1).start();
    time.advanceNanos(2 * SECONDS);
    assertThat(other.completed).isPositive();
  }

  @Test
  void aGroupsShortQueriesDoNotCostItItsShareOfThePacedSlot() {
    scheduler.setPacedSlots(1);
    for (int i = 0; i < 2; i++) {
      new Client(1, SECONDS).in("heavy", 1).start();
      new Client(1, MILLIS).in("light", 1.0 / 8).start();
    }
    Client report = new Client(1, 500 * MILLIS).in("light", 1.0 / 8).start();
    time.advanceNanos(60 * SECONDS);
    assertThat(report.completed).isGreaterThan(10);
    assertThat(report.maxLatency).isLessThan(5 * SECONDS);
  }

  /** Floods of every kind and priority, beside each other. Every client must keep completing. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void nothingStarves(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Client> clients = new ArrayList<>();
    for (int flow = random.nextInt(3, 7); flow > 0; flow--) {
      Priority priority = Priority.values()[random.nextInt(3)];
      double weight = 1.0 / random.nextInt(1, 3);
      for (int i = random.nextInt(1, priority == LOW ? 6 : 60); i > 0; i--) {
        Client client =
            switch (random.nextInt(4)) {
              case 0 -> new Client(1, random.nextLong(500 * MICROS, 8 * MILLIS)).lookups();
              case 1 -> new Client(random.nextInt(1, 5), random.nextLong(500 * MICROS, MILLIS));
              default -> new Client(random.nextInt(1, 3), random.nextLong(MILLIS, 60 * MILLIS));
            };
        client.at(priority).in("group" + flow, weight).holding(random.nextLong(QUOTA / 16));
        clients.add(client.start());
      }
    }
    for (int round = 1; round <= 2; round++) {
      int wanted = round;
      for (int second = 0; clients.stream().anyMatch(c -> c.completed < wanted); second++) {
        assertThat(second).as("seconds for every client to complete").isLessThan(300);
        time.advanceNanos(SECONDS);
      }
    }
    assertThat(usedNanos).isGreaterThan(SLOTS * time.monotonicNanos() * 99 / 100);
    assertThat(maxStarted).isLessThan(ReadScheduler.FULL_FLOWS * FLOW_PERMITS + 3 * SLOTS);
  }
}
