package io.rutile.engine.raftlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.RutileException;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.crypt.DataCipher;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.memory.MemoryRaftLog;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the segment log against the memory log under the same random batches, with purges,
 * restarts, power losses and corruption of any byte.
 */
class SegmentRaftLogModelTest {
  /** Segments so small that a few batches fill one. */
  private static final RaftLogConfig TINY = new RaftLogConfig(4096, 16 << 10, true, 64);

  @TempDir Path tempDir;

  @Seeds(6)
  void writesSurviveRestarts(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    LogWorkload workload = new LogWorkload(random);
    Path directory = tempDir.resolve("log");
    FileKeys keys = seed % 2 == 0 ? null : keys();
    SegmentRaftLog log = SegmentRaftLog.open(directory, TINY, keys);
    MemoryRaftLog model = new MemoryRaftLog();
    for (int step = 0; step < 300; step++) {
      write(workload, log, model, random.nextBoolean());
      if (random.nextInt(10) == 0) {
        purge(log, model);
      }
      if (random.nextInt(30) == 0) {
        log.close();
        log = SegmentRaftLog.open(directory, TINY, keys);
      }
      if (random.nextInt(10) == 0) {
        assertThat(LogWorkload.dump(log)).as("step %s", step).isEqualTo(LogWorkload.dump(model));
      }
    }
    log.close();
  }

  @Seeds(15)
  void powerLossKeepsWhatWasSyncedAndAPrefixOfTheRest(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    LogWorkload workload = new LogWorkload(random);
    Path directory = tempDir.resolve("log");
    SegmentRaftLog log = SegmentRaftLog.open(directory, TINY);
    MemoryRaftLog model = new MemoryRaftLog();
    List<Map<Long, String>> possibleStates = new ArrayList<>(List.of(LogWorkload.dump(model)));
    for (int round = 0; round < 6; round++) {
      for (int step = 0; step < 20; step++) {
        boolean sync = random.nextInt(3) == 0;
        Segment before = log.activeSegment();
        write(workload, log, model, sync);
        if (sync) {
          possibleStates.clear();
        } else if (log.activeSegment() != before) {
          possibleStates = new ArrayList<>(List.of(possibleStates.getLast()));
        }
        possibleStates.add(LogWorkload.dump(model));
        if (random.nextInt(15) == 0 && purge(log, model)) {
          possibleStates.clear();
          possibleStates.add(LogWorkload.dump(model));
        }
      }
      Path crashed = tempDir.resolve("crash-" + round);
      copy(directory, crashed);
      tearUnsyncedTail(crashed, log.activeSegment(), log.durablePosition(), random);
      log.close();
      directory = crashed;
      log = SegmentRaftLog.open(directory, TINY);
      Map<Long, String> recovered = LogWorkload.dump(log);
      assertThat(possibleStates).as("round %s", round).contains(recovered);
      model = modelOf(log);
      workload.resumeFrom(log);
      possibleStates.clear();
      possibleStates.add(recovered);
    }
    log.close();
  }

  @Seeds(15)
  void corruptionOfSyncedFramesIsDetectedOrHarmless(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    LogWorkload workload = new LogWorkload(random);
    Path directory = tempDir.resolve("log");
    SegmentRaftLog log = SegmentRaftLog.open(directory, TINY);
    MemoryRaftLog model = new MemoryRaftLog();
    for (int step = 0; step < 60; step++) {
      write(workload, log, model, true);
    }
    long end = log.activeSegment().position();
    Path last = log.activeSegment().path;
    log.close();
    for (int attempt = 0; attempt < 10; attempt++) {
      Path corrupted = tempDir.resolve("corrupt-" + attempt);
      copy(directory, corrupted);
      corruptOneFile(corrupted, last.getFileName().toString(), end, random);
      Map<Long, String> recovered;
      try (SegmentRaftLog opened = SegmentRaftLog.open(corrupted, TINY)) {
        recovered = LogWorkload.dump(opened);
      } catch (RutileException e) {
        assertThat(e.getMessage()).contains(corrupted.toString());
        continue;
      }
      assertThat(recovered).isEqualTo(LogWorkload.dump(model));
    }
  }

  @Seeds(10)
  void corruptEntryIsNeverReturned(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = SegmentRaftLog.open(directory, TINY)) {
      RaftLogBatch batch = log.newBatch();
      byte[] entry = new byte[1000];
      random.nextBytes(entry);
      batch.append(7, 1, List.of(entry, entry.clone()));
      log.write(batch, true);
      Path file = log.activeSegment().path;
      byte[] content = Files.readAllBytes(file);
      int frame = Segment.HEADER_BYTES + LogBatch.FRAME_HEADER_BYTES;
      int offset = frame + 9 + 12 + random.nextInt(2 * (1000 + LogChange.ENTRY_HEADER_BYTES));
      content[offset] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, content);
      assertThatThrownBy(() -> log.entries(7, 1, 3, Long.MAX_VALUE))
          .isInstanceOf(CorruptionException.class)
          .hasMessageContaining(file.toString())
          .hasMessageContaining("offset");
    }
  }

  private static void write(
      LogWorkload workload, SegmentRaftLog log, MemoryRaftLog model, boolean sync) {
    RaftLogBatch batch = log.newBatch();
    RaftLogBatch modelBatch = model.newBatch();
    workload.fill(batch, modelBatch);
    log.write(batch, sync);
    model.write(modelBatch, sync);
    assertThat(batch.isEmpty()).isTrue();
  }

  /**
   * Purges the log without compacting the lagging groups, as if their peers were slow. Returns
   * whether the purge wrote anything.
   */
  private static boolean purge(SegmentRaftLog log, MemoryRaftLog model) {
    long before = log.activeSegment().position();
    Segment active = log.activeSegment();
    log.purge(group -> assertThat(model.lastIndex(group)).isPositive());
    return log.activeSegment() != active || log.activeSegment().position() != before;
  }

  private static MemoryRaftLog modelOf(SegmentRaftLog log) {
    MemoryRaftLog model = new MemoryRaftLog();
    RaftLogBatch batch = model.newBatch();
    log.forEachGroup(group -> {
      long first = log.firstIndex(group);
      long last = log.lastIndex(group);
      if (first != 1 || last != 0) {
        batch.reset(group, first);
      }
      batch.append(group, first, log.entries(group, first, last + 1, Long.MAX_VALUE));
      byte[] state = log.state(group);
      if (state != null) {
        batch.putState(group, state);
      }
    });
    model.write(batch, true);
    return model;
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (DirectoryStream<Path> files = Files.newDirectoryStream(from)) {
      for (Path file : files) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  /** Zeroes unsynced sectors of the active segment, or truncates it. */
  private static void tearUnsyncedTail(
      Path directory, Segment active, long durable, SplittableRandom random) throws IOException {
    Path file = directory.resolve(active.path.getFileName());
    byte[] content = Files.readAllBytes(file);
    int end = (int) active.position();
    if (random.nextInt(3) == 0) {
      int truncatedLength = (int) durable + random.nextInt(end - (int) durable + 1);
      Files.write(file, Arrays.copyOf(content, truncatedLength));
      return;
    }
    int sector = 1 << random.nextInt(3, 10);
    for (int offset = (int) durable; offset < end; offset += sector) {
      if (random.nextBoolean()) {
        Arrays.fill(content, offset, Math.min(end, offset + sector), (byte) 0);
      }
    }
    Files.write(file, content);
  }

  private static void corruptOneFile(
      Path directory, String lastName, long lastEnd, SplittableRandom random) throws IOException {
    List<Path> segments = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.raftlog")) {
      files.forEach(segments::add);
    }
    List<Path> sorted = new ArrayList<>(new TreeSet<>(segments));
    Path file = sorted.get(random.nextInt(sorted.size()));
    byte[] content = Files.readAllBytes(file);
    int end = file.endsWith(lastName) ? (int) lastEnd : content.length;
    int offset = random.nextInt(end);
    switch (random.nextInt(3)) {
      case 0 -> content[offset] ^= (byte) (1 << random.nextInt(8));
      case 1 -> content[offset] = (byte) random.nextInt();
      default -> content = Arrays.copyOf(content, offset);
    }
    Files.write(file, content);
  }

  private FileKeys keys() throws IOException {
    Path master = Files.writeString(tempDir.resolve("master"), "5a".repeat(32));
    return FileKeys.open(
        tempDir,
        MasterKey.read(master),
        Optional.empty(),
        DataCipher.AES128_CTR,
        Duration.ofDays(7),
        Clock.system());
  }
}
