package io.rutile.verify.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.check.TextModel.Answer;
import io.rutile.verify.check.TextModel.Call;
import io.rutile.verify.check.TextModel.Kind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the checker on histories with known verdicts: generated ones, and Porcupine's test data if
 * {@code -Drutile.porcupine=} points to a copy of its repository.
 */
class KnownHistoriesTest {
  private static final int KEYS = 10;
  private static final int CALLS_PER_CLIENT = 40;

  private final LinearizabilityChecker<String, Call, Answer> checker =
      new LinearizabilityChecker<>(new TextModel(), 50_000_000);

  @Test
  @EnabledIfSystemProperty(named = "rutile.porcupine", matches = ".+")
  void matchesPorcupinesVerdicts() throws Exception {
    PublishedHistories published =
        new PublishedHistories(Path.of(System.getProperty("rutile.porcupine")));
    Map<Path, Boolean> verdicts = published.verdicts();
    int calls = 0;
    int linearizable = 0;
    List<String> mismatches = new ArrayList<>();
    for (var known : verdicts.entrySet()) {
      List<Operation<Call, Answer>> history = PublishedHistories.read(known.getKey());
      calls += history.size();
      linearizable += known.getValue() ? 1 : 0;
      Verdict verdict = checker.check(history).verdict();
      if (verdict != (known.getValue() ? Verdict.LINEARIZABLE : Verdict.NOT_LINEARIZABLE)) {
        mismatches.add(known.getKey().getFileName() + ": " + verdict);
      }
    }
    System.out.printf(
        "RESULT PublishedHistories calls=%d linearizable=%d equal=%d/%d%n",
        calls, linearizable, verdicts.size() - mismatches.size(), verdicts.size());
    assertThat(verdicts).hasSizeGreaterThan(100);
    assertThat(mismatches).isEmpty();
  }

  /**
   * Generates a linearizable history of appends and reads on ten keys, then makes one read miss an
   * append that had completed before it began.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 10, 50})
  void detectsAStaleReadAmongConcurrentAppends(int clients) {
    for (long seed = 0; seed < 5; seed++) {
      List<Operation<Call, Answer>> history = appendHistory(clients, new Random(seed));
      assertThat(checker.check(history).verdict())
          .as("seed %d", seed)
          .isEqualTo(Verdict.LINEARIZABLE);
      assertThat(checker.check(withStaleRead(history)).verdict())
          .as("seed %d with a stale read", seed)
          .isEqualTo(Verdict.NOT_LINEARIZABLE);
    }
  }

  private static List<Operation<Call, Answer>> appendHistory(int clients, Random random) {
    Map<String, String> texts = new HashMap<>();
    long[] idleSince = new long[clients];
    List<Operation<Call, Answer>> history = new ArrayList<>();
    for (int i = 0; i < clients * CALLS_PER_CLIENT; i++) {
      // The client that has been idle longest makes the next call, which takes effect at 100 * i.
      int client = 0;
      for (int other = 1; other < clients; other++) {
        client = idleSince[other] < idleSince[client] ? other : client;
      }
      long effectiveAt = 100L * i;
      long callTime = Math.max(idleSince[client] + 1, effectiveAt - random.nextInt(30 * clients));
      long returned = effectiveAt + random.nextInt(30 * clients);
      idleSince[client] = returned;
      String key = Integer.toString(random.nextInt(KEYS));
      String text = texts.getOrDefault(key, "");
      boolean read = random.nextBoolean();
      String appended = "x " + client + " " + i + " y";
      history.add(
          new Operation<>(
              client,
              new Call(read ? Kind.READ : Kind.APPEND, key, read ? "" : appended, ""),
              Math.min(callTime, effectiveAt),
              new Answer(read ? text : "", true),
              returned));
      if (!read) {
        texts.put(key, text + appended);
      }
    }
    return history;
  }

  /**
   * Makes the earliest possible read stale, since the checker tries every order of the operations
   * before that read.
   */
  private static List<Operation<Call, Answer>> withStaleRead(
      List<Operation<Call, Answer>> history) {
    List<Operation<Call, Answer>> changed = new ArrayList<>(history);
    for (int i = 0; i < history.size(); i++) {
      Operation<Call, Answer> read = history.get(i);
      String missedAppend = read.input().kind() == Kind.READ ? lastAppendBefore(history, read) : "";
      if (!missedAppend.isEmpty()) {
        String text = read.output().text();
        changed.set(
            i,
            new Operation<>(
                read.client(),
                read.input(),
                read.call(),
                new Answer(text.substring(0, text.indexOf(missedAppend)), true),
                read.returned()));
        return changed;
      }
    }
    throw new AssertionError("no read came after an append");
  }

  /** The last text whose append completed before {@code read} began, or "". */
  private static String lastAppendBefore(
      List<Operation<Call, Answer>> history, Operation<Call, Answer> read) {
    return history.stream()
        .filter(append -> append.input().kind() == Kind.APPEND)
        .filter(append -> append.input().key().equals(read.input().key()))
        .filter(append -> append.returned() < read.call())
        .max(Comparator.comparingLong(Operation::returned))
        .map(append -> append.input().text())
        .orElse("");
  }

  /**
   * Generates reads, writes and swaps of one register, where some writes and swaps get no response.
   * Then adds a read of a value that was overwritten before the read began.
   */
  @Test
  void detectsAStaleReadDespiteLostResponses() {
    for (long seed = 0; seed < 30; seed++) {
      List<Operation<Call, Answer>> history = registerHistory(new Random(seed));
      assertThat(checker.check(history).verdict())
          .as("seed %d", seed)
          .isEqualTo(Verdict.LINEARIZABLE);
      // Two completed writes, and then a read of the first one's value.
      long end =
          history.stream().filter(o -> !o.isOpen()).mapToLong(Operation::returned).max().orElse(0);
      history.add(write("old", end + 1, end + 2));
      history.add(write("new", end + 3, end + 4));
      history.add(
          new Operation<>(
              9, new Call(Kind.READ, "", "", ""), end + 5, new Answer("old", true), end + 6));
      assertThat(checker.check(history).verdict())
          .as("seed %d with a stale read", seed)
          .isEqualTo(Verdict.NOT_LINEARIZABLE);
    }
  }

  private static Operation<Call, Answer> write(String text, long call, long returned) {
    return new Operation<>(9, new Call(Kind.WRITE, "", text, ""), call, Answer.DONE, returned);
  }

  private static List<Operation<Call, Answer>> registerHistory(Random random) {
    List<Operation<Call, Answer>> history = new ArrayList<>();
    String text = "";
    for (int i = 0; i < 60; i++) {
      long effectiveAt = 10L * i;
      long call = effectiveAt - random.nextInt(20);
      long returned = random.nextInt(20) == 0 ? Operation.OPEN : effectiveAt + random.nextInt(20);
      String value = Integer.toString(random.nextInt(5));
      Call input =
          switch (random.nextInt(3)) {
            case 0 -> new Call(Kind.READ, "", "", "");
            case 1 -> new Call(Kind.WRITE, "", value, "");
            default -> new Call(Kind.SWAP, "", value, Integer.toString(random.nextInt(5)));
          };
      boolean hit = input.kind() != Kind.SWAP || input.expected().equals(text);
      Answer answer = new Answer(input.kind() == Kind.READ ? text : "", hit);
      if (input.kind() == Kind.READ) {
        returned = Math.min(returned, effectiveAt + 20);
      } else if (hit) {
        text = value;
      }
      history.add(new Operation<>(i, input, call, answer, returned));
    }
    return history;
  }
}
