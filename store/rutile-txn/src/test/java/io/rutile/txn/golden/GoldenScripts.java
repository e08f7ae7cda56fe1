package io.rutile.txn.golden;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Loads and runs the golden scripts. */
public final class GoldenScripts {
  /** Every script under {@code src/test/resources/golden}. */
  public static final List<String> NAMES =
      List.of(
          "check_txn_status.txt",
          "commit_and_rollback.txt",
          "flashback.txt",
          "pessimistic.txt",
          "pipelined.txt",
          "prewrite.txt",
          "reads.txt",
          "worked_sequences.txt");

  private GoldenScripts() {}

  /** The lines of a script. */
  public static List<String> read(String name) {
    try (InputStream in = GoldenScripts.class.getResourceAsStream("/golden/" + name)) {
      if (in == null) {
        throw new IllegalArgumentException("no script " + name);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the script with each response replaced by the executor's. A {@code ##} line starts a
   * scenario with a new executor.
   */
  public static List<String> replay(
      List<String> script, Supplier<? extends ScriptExecutor> executors) {
    List<String> out = new ArrayList<>();
    ScriptExecutor executor = executors.get();
    try {
      for (String line : script) {
        if (line.startsWith("  ")) {
          continue;
        }
        out.add(line);
        if (line.startsWith("## ")) {
          executor.close();
          executor = executors.get();
        } else if (!line.isBlank() && !line.startsWith("#")) {
          out.add("  " + replay(executor, line));
        }
      }
    } finally {
      executor.close();
    }
    return out;
  }

  private static String replay(ScriptExecutor executor, String line) {
    if (executor.control(line.trim())) {
      return "ok";
    }
    ScriptLine parsed = new ScriptLine(line);
    var request = ScriptRequests.request(parsed);
    parsed.checkUsed();
    return ResponseText.of(executor.execute(request));
  }

  /**
   * Returns the script and scenario of the first response from the pure commands that differs from
   * the expected one, or an empty string.
   */
  public static String firstDifference() {
    for (String name : NAMES) {
      List<String> script = read(name);
      List<String> actual = replay(script, CommandExecutor::new);
      String scenario = "";
      for (int i = 0; i < script.size(); i++) {
        if (script.get(i).startsWith("## ")) {
          scenario = script.get(i).substring(3);
        }
        if (i >= actual.size() || !actual.get(i).equals(script.get(i))) {
          return name + ": " + scenario;
        }
      }
    }
    return "";
  }
}
