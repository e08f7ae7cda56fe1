package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.raftlog.SegmentRaftLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Fuzzes the first segment of a Raft log. Opening and reading it must succeed or fail with a
 * declared error.
 */
final class RaftLogTarget implements FuzzTarget {
  private static final RaftLogConfig CONFIG = new RaftLogConfig(64 << 10, 1 << 20, false, 64);

  private final Path directory;
  private final String segment;
  private final byte[] seed;

  RaftLogTarget(Path directory) {
    this.directory = directory;
    try {
      clear();
      write();
      try (Stream<Path> files = Files.list(directory)) {
        Path largest =
            files
                .filter(Files::isRegularFile)
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
        segment = largest.getFileName().toString();
        seed = trimTrailingZeros(Files.readAllBytes(largest));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void write() {
    try (SegmentRaftLog log = SegmentRaftLog.open(directory, CONFIG)) {
      RaftLogBatch batch = log.newBatch();
      batch.append(1, 6, List.of(new byte[] {1}, new byte[20]));
      batch.putState(1, new byte[] {9, 9});
      log.write(batch, true);
      batch.clear();
      batch.append(2, 1, List.of(new byte[] {3}));
      batch.compact(1, 7);
      log.write(batch, true);
      batch.clear();
      batch.remove(2);
      batch.reset(1, 10);
      log.write(batch, true);
    }
  }

  /** Strips the trailing zeros left by preallocation. */
  private static byte[] trimTrailingZeros(byte[] file) {
    int end = file.length;
    while (end > 0 && file[end - 1] == 0) {
      end--;
    }
    return Arrays.copyOf(file, end);
  }

  @Override
  public String name() {
    return "raft-log";
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(seed);
  }

  @Override
  public void check(byte[] input) {
    try {
      clear();
      Files.write(directory.resolve(segment), input);
      open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void open() {
    try (SegmentRaftLog log = SegmentRaftLog.open(directory, CONFIG)) {
      log.forEachGroup(group -> {
        long first = log.firstIndex(group);
        long last = log.lastIndex(group);
        assertThat(first).isLessThanOrEqualTo(last + 1);
        if (first <= last) {
          log.entries(group, first, last + 1, Long.MAX_VALUE);
        }
        log.state(group);
      });
    } catch (CorruptionException e) {
      assertThat(e.getMessage()).contains(directory.toString());
    } catch (EngineException e) {
      assertThat(e.kind()).isEqualTo(EngineException.Kind.INVALID_ARGUMENT);
    }
  }

  private void clear() throws IOException {
    Files.createDirectories(directory);
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
  }
}
