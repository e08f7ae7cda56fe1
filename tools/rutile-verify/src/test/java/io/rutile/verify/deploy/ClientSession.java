package io.rutile.verify.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.verify.check.LinearizabilityChecker;
import io.rutile.verify.check.ListAppendChecker;
import io.rutile.verify.check.ListAppendChecker.Attempt;
import io.rutile.verify.check.Operation;
import io.rutile.verify.check.RegisterModel;
import io.rutile.verify.check.RegisterModel.Call;
import io.rutile.verify.check.RegisterModel.Response;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Drives a client in another process and records its history. The program reads these commands, and
 * answers each with {@code > ok|failed|unknown} and the values that it has read:
 *
 * <pre>
 * put KEY VALUE           RawKV
 * get KEY                 RawKV
 * append ELEMENT KEY KEY  a transaction that adds "ELEMENT," to both lists
 * </pre>
 *
 * Each key has one writer, since TiKV's clients may apply a raw put twice.
 */
final class ClientSession {
  /**
   * Each key begins with a shard number below this, so that the keys can be split into that many
   * regions.
   */
  static final int SHARDS = 4;

  private static final long PAUSE_MILLIS = 100;

  private record Append(String element, Map<String, List<String>> reads, String outcome) {}

  private final String name;
  private final Process process;
  private final List<Operation<Call, Response>> registers = new ArrayList<>();
  private final List<Append> appends = new ArrayList<>();
  private final AtomicInteger consecutiveSuccesses = new AtomicInteger();
  private final CountDownLatch stop = new CountDownLatch(1);
  private final FutureTask<Void> rounds = new FutureTask<>(this::run);

  /** Returns once the client has connected. */
  ClientSession(String name, Process process) throws IOException {
    this.name = name;
    this.process = process;
    get(key(0, "raw"));
  }

  void start() {
    Thread.ofPlatform().daemon().start(rounds);
  }

  /** Waits until every client has used every shard without an error, counting from now. */
  static void awaitProgress(List<ClientSession> sessions, String event) {
    sessions.forEach(session -> session.consecutiveSuccesses.set(0));
    for (ClientSession session : sessions) {
      await(session.name + " works after " + event)
          .atMost(Duration.ofMinutes(4))
          .until(() -> {
            if (session.rounds.isDone()) {
              session.rounds.get();
            }
            return session.consecutiveSuccesses.get() > SHARDS;
          });
    }
  }

  private Void run() throws IOException, InterruptedException {
    for (int round = 0; !stop.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS); round++) {
      boolean putOk = put(key(round, "raw"), "v" + round);
      boolean getOk = get(key(round + 1, "raw"));
      boolean appendOk = append("e" + round, key(round, "list"), key(round + 1, "list"));
      consecutiveSuccesses.updateAndGet(
          successes -> putOk && getOk && appendOk ? successes + 1 : 0);
    }
    return null;
  }

  private String key(int round, String kind) {
    return round % SHARDS + "/" + kind + "/" + name;
  }

  private boolean put(String key, String value) throws IOException {
    long callNanos = System.nanoTime();
    String outcome = send("put", key, value)[0];
    if (!outcome.equals("failed")) {
      long returned = outcome.equals("ok") ? System.nanoTime() : Operation.OPEN;
      registers.add(
          new Operation<>(
              registers.size(), new Call.Put(key, value), callNanos, Response.DONE, returned));
    }
    return outcome.equals("ok");
  }

  private boolean get(String key) throws IOException {
    long callNanos = System.nanoTime();
    String[] reply = send("get", key);
    if (reply[0].equals("ok")) {
      recordRead(key, callNanos, Optional.of(reply[1]).filter(value -> !value.isEmpty()));
    }
    return reply[0].equals("ok");
  }

  private void recordRead(String key, long callNanos, Optional<String> value) {
    registers.add(
        new Operation<>(
            registers.size(),
            new Call.Get(key),
            callNanos,
            Response.read(value),
            System.nanoTime()));
  }

  private boolean append(String element, String... keys) throws IOException {
    String[] reply = send("append", element, keys[0], keys[1]);
    Map<String, List<String>> reads = new HashMap<>();
    for (int i = 1; i < reply.length; i++) {
      reads.put(keys[i - 1], elements(reply[i]));
    }
    appends.add(new Append(element, reads, reply[0]));
    return reply[0].equals("ok");
  }

  static List<String> elements(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split(","));
  }

  private String[] send(String... words) throws IOException {
    process.outputWriter(UTF_8).append(String.join(" ", words)).append('\n').flush();
    while (true) {
      String line = process.inputReader(UTF_8).readLine();
      assertThat(line).as("%s is still running", name).isNotNull();
      if (line.startsWith("> ")) {
        return line.substring(2).split(" ", -1);
      }
    }
  }

  /**
   * Stops the session, checks its history against what a direct client reads, and returns the final
   * lists.
   */
  Map<String, List<String>> check(Rutile direct) throws Exception {
    stop.countDown();
    rounds.get();
    Map<String, List<String>> lists = new HashMap<>();
    for (int shard = 0; shard < SHARDS; shard++) {
      String raw = key(shard, "raw");
      recordRead(raw, System.nanoTime(), direct.raw().get(Bytes.of(raw)).map(Bytes::toUtf8));
      String list = key(shard, "list");
      lists.put(list, elements(direct.snapshot().get(Bytes.of(list)).orElseThrow().toUtf8()));
    }
    var result = new LinearizabilityChecker<>(new RegisterModel(), 10_000_000).check(registers);
    assertThat(result.verdict())
        .as("%s: %s", name, result)
        .isEqualTo(LinearizabilityChecker.Verdict.LINEARIZABLE);
    List<Attempt> history = new ArrayList<>();
    for (Append append : appends) {
      boolean committed =
          append.outcome.equals("unknown")
              ? lists.values().stream().anyMatch(list -> list.contains(append.element))
              : append.outcome.equals("ok");
      history.add(new Attempt(append.element, append.reads, append.reads.keySet(), committed));
    }
    assertThat(ListAppendChecker.check(history, lists)).as(name).isEmpty();
    return lists;
  }
}
