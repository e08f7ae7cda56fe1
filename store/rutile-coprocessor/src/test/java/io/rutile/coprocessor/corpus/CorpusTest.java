package io.rutile.coprocessor.corpus;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Replays recorded TiKV requests. Any response that differs, and is not a {@link KnownDifference},
 * fails.
 *
 * <p>{@code -Drutile.corpus.file=math,time} selects files, {@code -Drutile.corpus.signature=AbsInt}
 * selects functions, and {@code -Drutile.corpus.show=100} shows that many differences per file.
 */
final class CorpusTest {
  @TestFactory
  Stream<DynamicTest> functions() throws IOException {
    return tests("functions", FunctionCases::replay);
  }

  @TestFactory
  Stream<DynamicTest> executors() throws IOException {
    return tests("executors", ExecutorCases::replay);
  }

  @TestFactory
  Stream<DynamicTest> codecs() throws IOException {
    return tests("codecs", CodecCases::replay);
  }

  @TestFactory
  Stream<DynamicTest> statistics() throws IOException {
    return tests("statistics", StatisticsCases::replay);
  }

  /** Replays one file. */
  interface Replay {
    CorpusReport run(Path file) throws IOException;
  }

  private static Stream<DynamicTest> tests(String kind, Replay replay) throws IOException {
    List<String> selectedFiles = List.of(System.getProperty("rutile.corpus.file", "").split(","));
    List<Path> files;
    try (Stream<Path> folder = Files.list(CorpusFiles.ROOT.resolve(kind))) {
      files = folder.filter(Files::isRegularFile).sorted().toList();
    }
    assertThat(files).isNotEmpty();
    return files.stream()
        .filter(file -> selectedFiles.contains("") || selectedFiles.contains(name(file)))
        .map(
            file -> DynamicTest.dynamicTest(name(file), () -> check(replay.run(file), name(file))));
  }

  private static String name(Path file) {
    return file.getFileName().toString().replaceFirst("\\..*", "");
  }

  private static void check(CorpusReport report, String name) {
    System.out.println(report.print(name));
    assertThat(report.isClean()).as(() -> report.print(name)).isTrue();
  }
}
