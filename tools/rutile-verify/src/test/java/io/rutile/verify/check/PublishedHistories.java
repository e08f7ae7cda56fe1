package io.rutile.verify.check;

import io.rutile.verify.check.TextModel.Answer;
import io.rutile.verify.check.TextModel.Call;
import io.rutile.verify.check.TextModel.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads Porcupine's test histories, which have known verdicts: etcd under Jepsen, and a key-value
 * store with appends. An event's line number serves as its timestamp.
 *
 * @param root a copy of Porcupine's repository
 */
record PublishedHistories(Path root) {
  private static final Pattern VERDICT =
      Pattern.compile("check(Jepsen|Kv)\\(t, (\\d+|\"[^\"]+\"), (true|false)(, true)?\\)");
  private static final Pattern JEPSEN =
      Pattern.compile("INFO\\s+jepsen\\.util\\s+-\\s+(\\d+)\\s+:(\\w+)\\s+:(\\w+)\\s+(.*)");
  private static final Pattern STORE =
      Pattern.compile(
          "\\{:process (\\d+), :type :(\\w+), :f :(\\w+), :key \"(.*)\", :value (?:nil|\"(.*)\")}");

  /** The history files, and whether each is linearizable. */
  Map<Path, Boolean> verdicts() throws IOException {
    Map<Path, Boolean> verdicts = new TreeMap<>();
    Matcher matcher = VERDICT.matcher(Files.readString(root.resolve("porcupine_test.go")));
    while (matcher.find()) {
      String name = matcher.group(2).replace("\"", "");
      Path file =
          matcher.group(1).equals("Jepsen")
              ? Path.of("jepsen", "etcd_%03d.log".formatted(Integer.parseInt(name)))
              : Path.of("kv", name + ".txt");
      verdicts.put(root.resolve("test_data").resolve(file), Boolean.valueOf(matcher.group(3)));
    }
    return verdicts;
  }

  static List<Operation<Call, Answer>> read(Path file) throws IOException {
    Events events = new Events();
    for (String line : Files.readAllLines(file)) {
      events.time++;
      Matcher jepsen = JEPSEN.matcher(line);
      Matcher store = STORE.matcher(line);
      if (jepsen.matches()) {
        parseJepsenEvent(events, jepsen);
      } else if (store.matches()) {
        parseKvEvent(events, store);
      }
    }
    return events.finish();
  }

  private static void parseJepsenEvent(Events events, Matcher line) {
    int process = Integer.parseInt(line.group(1));
    String type = line.group(2);
    String value = line.group(4).strip();
    switch (type) {
      case "invoke" ->
          events.call(
              process,
              switch (line.group(3)) {
                case "read" -> new Call(Kind.READ, "", "", "");
                case "write" -> new Call(Kind.WRITE, "", value, "");
                case "cas" -> {
                  String[] pair = value.substring(1, value.length() - 1).split(" ");
                  yield new Call(Kind.SWAP, "", pair[1], pair[0]);
                }
                default -> throw new IllegalArgumentException(line.group());
              });
      case "ok", "fail" -> {
        if (value.equals(":timed-out")) {
          events.discard(process);
        } else {
          events.complete(process, new Answer(value.equals("nil") ? "" : value, type.equals("ok")));
        }
      }
      default -> {
        // An unknown outcome: the call stays open.
      }
    }
  }

  private static void parseKvEvent(Events events, Matcher line) {
    int process = Integer.parseInt(line.group(1));
    String value = line.group(5) == null ? "" : line.group(5);
    if (line.group(2).equals("ok")) {
      events.complete(process, new Answer(value, true));
      return;
    }
    Kind kind =
        switch (line.group(3)) {
          case "get" -> Kind.READ;
          case "put" -> Kind.WRITE;
          case "append" -> Kind.APPEND;
          default -> throw new IllegalArgumentException(line.group());
        };
    events.call(process, new Call(kind, line.group(4), value, ""));
  }

  /** Pairs calls with their responses. */
  private static final class Events {
    private record PendingCall(Call call, long time) {}

    private final List<Operation<Call, Answer>> operations = new ArrayList<>();
    private final Map<Integer, PendingCall> open = new HashMap<>();
    private long time;

    void call(int process, Call call) {
      open.put(process, new PendingCall(call, time));
    }

    /** Drops a read that timed out, since it constrains nothing. */
    void discard(int process) {
      open.remove(process);
    }

    void complete(int process, Answer answer) {
      PendingCall pending = open.remove(process);
      operations.add(new Operation<>(process, pending.call(), pending.time(), answer, time));
    }

    List<Operation<Call, Answer>> finish() {
      open.forEach((process, pending) ->
          operations.add(
              new Operation<>(
                  process, pending.call(), pending.time(), Answer.DONE, Operation.OPEN)));
      return operations;
    }
  }
}
