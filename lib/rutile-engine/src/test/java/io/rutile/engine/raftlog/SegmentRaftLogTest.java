package io.rutile.engine.raftlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.file.MarkFile;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.RaftLogBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the segment log's file handling, purging and failures. */
class SegmentRaftLogTest {
  private static final RaftLogConfig TINY = new RaftLogConfig(4096, 16 << 10, true, 0);

  private static final RaftLogConfig COMPRESSING = new RaftLogConfig(4096, 16 << 10, true, 1024);

  @TempDir Path tempDir;

  @Test
  void deadSegmentsAreRecycledDespiteIdleGroups() throws IOException {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      append(log, 2, 5, 100);
      RaftLogBatch state = log.newBatch();
      state.putState(2, new byte[] {1, 2, 3});
      log.write(state, true);
      for (int index = 1; index <= 60; index++) {
        append(log, 1, index, 900);
      }
      compact(log, 1, 61);
      assertThat(files(directory, "*.raftlog")).hasSizeGreaterThan(10);
      log.purge(group -> assertThat(group).isNull());
      assertThat(files(directory, "*.raftlog").size()).isLessThanOrEqualTo(2);
      assertThat(files(directory, "*.recycled")).hasSize(8);
      assertThat(log.usedBytes()).isLessThan(2 * 4096);
      for (int index = 61; index <= 100; index++) {
        append(log, 1, index, 900);
      }
      assertThat(files(directory, "*.recycled")).isEmpty();
    }
    try (SegmentRaftLog log = open(directory)) {
      assertThat(log.entry(2, 5)).isEqualTo(entry(2, 5, 100));
      assertThat(log.state(2)).containsExactly(1, 2, 3);
      assertThat(log.firstIndex(1)).isEqualTo(61);
      assertThat(log.entry(1, 80)).isEqualTo(entry(1, 80, 900));
    }
  }

  @Test
  void logShrinksBelowItsThresholdWhenIdle() throws IOException {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log =
        SegmentRaftLog.open(directory, new RaftLogConfig(4096, 1 << 30, true, 0))) {
      append(log, 2, 5, 100);
      for (int index = 1; index <= 60; index++) {
        append(log, 1, index, 900);
      }
      compact(log, 1, 60);
      for (int purge = 0; purge < 2 * SegmentDirectory.IDLE_PURGES_BEFORE_SHRINK; purge++) {
        log.purge(group -> assertThat(group).isNull());
      }

      assertThat(files(directory, "*.raftlog")).hasSizeLessThanOrEqualTo(2);
      assertThat(files(directory, "*.recycled")).hasSize(1);
      assertThat(log.entry(2, 5)).isEqualTo(entry(2, 5, 100));
    }
  }

  @Test
  void compressionStartsANewFormatAndOldSegmentsStayReadable() {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      append(log, 1, 1, 2000);
    }
    try (SegmentRaftLog log = SegmentRaftLog.open(directory, COMPRESSING)) {
      append(log, 1, 2, 100);
      assertThat(log.activeSegment().formatVersion).isEqualTo(Segment.PLAIN_FORMAT);
      long before = log.usedBytes();
      append(log, 1, 3, 100_000);
      assertThat(log.activeSegment().formatVersion).isEqualTo(Segment.COMPRESSED_FORMAT);
      assertThat(log.usedBytes() - before).isLessThan(1000);
    }
    try (SegmentRaftLog log = open(directory)) {
      append(log, 1, 4, 5000);
      assertThat(log.activeSegment().formatVersion).isEqualTo(Segment.PLAIN_FORMAT);
      assertThat(log.entries(1, 1, 5, Long.MAX_VALUE))
          .containsExactly(
              entry(1, 1, 2000), entry(1, 2, 100), entry(1, 3, 100_000), entry(1, 4, 5000));
    }
  }

  @Test
  void mergedBatchesKeepTheirOrderAndTheNewestFormat() {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = SegmentRaftLog.open(directory, COMPRESSING)) {
      RaftLogBatch compressed = log.newBatch();
      compressed.append(1, 1, List.of(entry(1, 1, 100_000), entry(1, 2, 10)));
      RaftLogBatch plain = log.newBatch();
      plain.append(1, 2, List.of(entry(1, 2, 20)));
      RaftLogBatch merged = log.newBatch();
      List.of(compressed, log.newBatch(), plain).forEach(merged::addAll);

      log.write(merged, true);

      assertThat(log.activeSegment().formatVersion).isEqualTo(Segment.COMPRESSED_FORMAT);
    }
    try (SegmentRaftLog log = open(directory)) {
      assertThat(log.entries(1, 1, 3, Long.MAX_VALUE))
          .containsExactly(entry(1, 1, 100_000), entry(1, 2, 20));
    }
  }

  @Test
  void readsAreBoundedByUncompressedSize() {
    try (SegmentRaftLog log = SegmentRaftLog.open(tempDir.resolve("log"), COMPRESSING)) {
      for (int index = 1; index <= 8; index++) {
        append(log, 1, index, 100_000);
      }

      assertThat(log.entries(1, 1, 9, 250_000)).hasSize(2);
      assertThat(log.entries(1, 1, 9, 1)).hasSize(1);
    }
  }

  @Test
  void groupThatPinsSegmentsIsReportedAboveTheThreshold() {
    try (SegmentRaftLog log = open(tempDir.resolve("log"))) {
      for (int index = 1; index <= 10; index++) {
        append(log, 7, index, 900);
      }
      log.purge(group -> assertThat(group).isNull());
      for (int index = 11; index <= 20; index++) {
        append(log, 7, index, 900);
      }
      List<Long> laggingGroups = new ArrayList<>();
      log.purge(laggingGroups::add);
      assertThat(laggingGroups).containsExactly(7L);
      compact(log, 7, 20);
      laggingGroups.clear();
      log.purge(laggingGroups::add);
      assertThat(laggingGroups).isEmpty();
      assertThat(log.entry(7, 20)).isEqualTo(entry(7, 20, 900));
    }
  }

  @Test
  void lowSpaceLimitLowersPurgeThresholdAndFreesRecycledFiles() {
    try (SegmentRaftLog log = open(tempDir.resolve("log"))) {
      for (int index = 1; index <= 10; index++) {
        append(log, 7, index, 900);
      }
      List<Long> laggingGroups = new ArrayList<>();
      log.purge(log.usedBytes() / 2, laggingGroups::add);
      assertThat(laggingGroups).containsExactly(7L);
      compact(log, 7, 11);
      log.purge(laggingGroups::add);
      assertThat(log.stats().recycledFiles()).isPositive();
      log.purge(0, laggingGroups::add);
      assertThat(log.stats().recycledFiles()).isZero();
      assertThat(laggingGroups).containsExactly(7L);
    }
  }

  @Test
  void theLongestLogsAreReportedWhenTheIndexTakesTooMuchHeap() {
    try (SegmentRaftLog log = open(tempDir.resolve("log"))) {
      LogPurger purger = new LogPurger(log, TINY, 500);
      List<Long> laggingGroups = new ArrayList<>();
      append(log, 1, 1, 10);
      for (int index = 1; index <= 20; index++) {
        purger.purge(Long.MAX_VALUE, laggingGroups::add);
        append(log, 7, index, 10);
      }
      assertThat(laggingGroups).isEmpty();
      purger.purge(Long.MAX_VALUE, laggingGroups::add);
      assertThat(laggingGroups).containsExactly(7L);
      compact(log, 7, 10);
      purger.purge(Long.MAX_VALUE, group -> assertThat(group).isNull());
    }
  }

  @Test
  @Timeout(60)
  void aPurgeTerminatesWhenLiveDataExceedsTheThreshold() {
    try (SegmentRaftLog log = open(tempDir.resolve("log"))) {
      append(log, 1, 1, 900);
      for (int index = 1; index <= 45; index++) {
        append(log, 7, index, 900);
      }
      append(log, 8, 1, 100);
      long used = log.usedBytes();
      assertThat(used).isGreaterThan(2 * TINY.purgeThresholdBytes());
      List<Long> laggingGroups = new ArrayList<>();
      log.purge(laggingGroups::add);
      assertThat(laggingGroups).as("the groups with the oldest entries").containsExactly(1L, 7L);
      assertThat(log.usedBytes()).as("nothing is rewritten").isEqualTo(used);
    }
  }

  @Test
  @Timeout(60)
  void entriesThatPinAMostlyDeadLogAreRewritten() {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      for (int index = 1; index <= 4; index++) {
        append(log, 7, index, 900);
      }
      for (int index = 1; index <= 50; index++) {
        append(log, 8, index, 900);
      }
      compact(log, 8, 51);
      log.purge(group -> assertThat(group).isNull());
      assertThat(log.usedBytes()).isLessThan(TINY.purgeThresholdBytes());
    }
    try (SegmentRaftLog log = open(directory)) {
      for (int index = 1; index <= 4; index++) {
        assertThat(log.entry(7, index)).isEqualTo(entry(7, index, 900));
      }
    }
  }

  @Test
  void directoryIsLockedWhileOpen() {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      assertThat(log.usedBytes()).isPositive();
      assertThatThrownBy(() -> open(directory))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.kind()).isEqualTo(EngineException.Kind.LOCKED))
          .hasMessageContaining(directory.toString());
      assertThat(LockProbe.isLocked(directory))
          .as("still locked for other processes after the failed second open")
          .isTrue();
    }
    assertThat(LockProbe.isLocked(directory)).isFalse();
    open(directory).close();
  }

  @Test
  void openNamesTheMissingSegment() throws IOException {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      for (int index = 1; index <= 20; index++) {
        append(log, 1, index, 900);
      }
    }
    List<Path> segments = files(directory, "*.raftlog");
    for (int missing : new int[] {0, 2}) {
      Path file = segments.get(missing);
      byte[] content = Files.readAllBytes(file);
      Files.delete(file);
      assertThatThrownBy(() -> open(directory))
          .isInstanceOf(CorruptionException.class)
          .hasMessageContaining(file.getFileName().toString());
      Files.write(file, content);
    }
    open(directory).close();
  }

  @Test
  void corruptFrameBeforeAnAcknowledgedOneFailsOpen() throws IOException {
    Path directory = tempDir.resolve("log");
    Path file;
    try (SegmentRaftLog log = open(directory)) {
      for (int index = 1; index <= 3; index++) {
        append(log, 1, index, 100);
      }
      file = log.activeSegment().path;
    }
    byte[] content = Files.readAllBytes(file);
    content[Segment.HEADER_BYTES + 60] ^= 1;
    Files.write(file, content);
    assertThatThrownBy(() -> open(directory))
        .isInstanceOf(CorruptionException.class)
        .hasMessageContaining(file + " at offset " + Segment.HEADER_BYTES);
  }

  @Test
  void corruptLastFrameFailsOpenIfSyncedAndIsTruncatedOtherwise() throws IOException {
    Path directory = tempDir.resolve("log");
    Path mark = directory.resolve(MarkFile.NAME);
    Path file;
    long last;
    byte[] beforeLastSync;
    try (SegmentRaftLog log = open(directory)) {
      append(log, 1, 1, 100);
      beforeLastSync = Files.readAllBytes(mark);
      last = log.activeSegment().position();
      append(log, 1, 2, 100);
      file = log.activeSegment().path;
    }
    byte[] content = Files.readAllBytes(file);
    content[(int) last + 60] ^= 1;
    Files.write(file, content);

    assertThatThrownBy(() -> open(directory))
        .isInstanceOf(CorruptionException.class)
        .hasMessageContainingAll(file + " at offset " + last, mark.toString());
    assertThat(file).hasBinaryContent(content);

    Files.write(mark, beforeLastSync);
    try (SegmentRaftLog log = open(directory)) {
      assertThat(log.lastIndex(1)).isOne();
    }
  }

  @Test
  void missingLastSegmentsAreDetectedAndACorruptMarkIsIgnored() throws IOException {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      for (int index = 1; index <= 6; index++) {
        append(log, 1, index, 900);
      }
    }
    Files.write(directory.resolve(MarkFile.NAME), entry(9, 9, 12));
    open(directory).close();

    for (Path segment : files(directory, "*.raftlog").reversed()) {
      Files.delete(segment);
      assertThat(SegmentRaftLog.exists(directory)).isTrue();
      assertThatThrownBy(() -> open(directory))
          .isInstanceOf(CorruptionException.class)
          .hasMessageContaining("was synced");
    }
  }

  @Test
  void newLogDoesNotReplayRecycledFilesOfOldLog() throws IOException {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      for (int index = 1; index <= 20; index++) {
        append(log, 1, index, 900);
      }
      compact(log, 1, 21);
      log.purge(_ -> {});
    }
    assertThat(files(directory, "*.recycled")).isNotEmpty();
    for (Path file : files(directory, "{*.raftlog," + MarkFile.NAME + "}")) {
      Files.delete(file);
    }

    open(directory).close();

    try (SegmentRaftLog log = open(directory)) {
      assertThat(log.lastIndex(1)).isZero();
    }
  }

  @Test
  void rejectsAnUnknownFormatVersion() throws IOException {
    Path directory = tempDir.resolve("log");
    open(directory).close();
    Path file = files(directory, "*.raftlog").getFirst();
    byte[] content = Files.readAllBytes(file);
    ByteBuffer header = new Segment.Header(Segment.PLAIN_FORMAT, 1, 1, 1).encode();
    header.get(content, 0, Segment.HEADER_BYTES);
    content[11] = 9;
    CRC32C crc = new CRC32C();
    crc.update(content, 0, 12);
    crc.update(content, 16, Segment.HEADER_BYTES - 16);
    ByteBuffer.wrap(content).putInt(12, (int) crc.getValue());
    Files.write(file, content);
    assertThatThrownBy(() -> open(directory))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining(file.toString())
        .hasMessageContaining("version 9");
  }

  @Test
  void failedWriteFailsTheLogPermanently() throws IOException {
    SegmentRaftLog log = open(tempDir.resolve("log"));
    append(log, 1, 1, 10);
    log.activeSegment().file().close();
    RaftLogBatch batch = log.newBatch();
    batch.append(1, 2, List.of(new byte[10]));
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> log.write(batch, true)).isInstanceOf(EngineException.class);
    }
    assertThatThrownBy(() -> log.lastIndex(1))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("until the store restarts");
    log.close();
    try (SegmentRaftLog reopened = open(tempDir.resolve("log"))) {
      assertThat(reopened.lastIndex(1)).isEqualTo(1);
    }
  }

  @Test
  void readsAndWritesSurviveAnInterrupt() {
    try (SegmentRaftLog log = open(tempDir.resolve("log"))) {
      append(log, 1, 1, 500);
      Thread.currentThread().interrupt();
      assertThat(log.entry(1, 1)).isEqualTo(entry(1, 1, 500));
      assertThat(Thread.currentThread().isInterrupted()).isTrue();
      append(log, 1, 2, 500);
      assertThat(Thread.interrupted()).isTrue();
      assertThat(log.entry(1, 2)).isEqualTo(entry(1, 2, 500));
    }
  }

  @Test
  void readersSeeWholeEntriesWhileSegmentsAreRecycled() throws InterruptedException {
    AtomicReference<Throwable> failure = new AtomicReference<>();
    try (SegmentRaftLog log = open(tempDir.resolve("log"))) {
      append(log, 2, 1, 700);
      Thread reader =
          new Thread(() -> {
            try {
              while (!Thread.currentThread().isInterrupted()) {
                assertThat(log.entry(2, 1)).isEqualTo(entry(2, 1, 700));
                long last = log.lastIndex(1);
                byte[] read = log.entry(1, last);
                assertThat(read == null || Arrays.equals(read, entry(1, last, 900))).isTrue();
              }
            } catch (Throwable e) {
              failure.set(e);
            }
          });
      reader.start();
      for (int index = 1; index <= 200; index++) {
        append(log, 1, index, 900);
        if (index % 8 == 0) {
          compact(log, 1, index);
          log.purge(group -> {});
        }
      }
      reader.interrupt();
      reader.join();
    }
    assertThat(failure.get()).isNull();
  }

  @Test
  void batchLargerThanASegmentSurvivesReopen() {
    Path directory = tempDir.resolve("log");
    try (SegmentRaftLog log = open(directory)) {
      append(log, 1, 1, 100);
      append(log, 1, 2, 1 << 20);
      append(log, 1, 3, 100);
    }
    try (SegmentRaftLog log = open(directory)) {
      assertThat(log.entry(1, 2)).isEqualTo(entry(1, 2, 1 << 20));
      assertThat(log.lastIndex(1)).isEqualTo(3);
    }
  }

  private static SegmentRaftLog open(Path directory) {
    return SegmentRaftLog.open(directory, TINY);
  }

  private static void append(SegmentRaftLog log, long group, long index, int size) {
    RaftLogBatch batch = log.newBatch();
    batch.append(group, index, List.of(entry(group, index, size)));
    log.write(batch, true);
  }

  private static void compact(SegmentRaftLog log, long group, long firstKept) {
    RaftLogBatch batch = log.newBatch();
    batch.compact(group, firstKept);
    log.write(batch, true);
  }

  private static byte[] entry(long group, long index, int size) {
    byte[] entry = new byte[size];
    for (int i = 0; i < size; i++) {
      entry[i] = (byte) (group * 31 + index * 7 + i);
    }
    return entry;
  }

  private static List<Path> files(Path directory, String glob) throws IOException {
    List<Path> matches = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
      files.forEach(matches::add);
    }
    matches.sort(null);
    return matches;
  }
}
