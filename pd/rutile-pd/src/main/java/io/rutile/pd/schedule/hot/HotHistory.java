package io.rutile.pd.schedule.hot;

import com.google.common.collect.Lists;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * The hot region history of this member's leader terms: one file per day, with one JSON object per
 * line. It is best effort, so a line truncated by a crash is skipped. Each write deletes expired
 * files.
 *
 * <p>Writers hold the lock. Readers do not, so that a slow client cannot block recording.
 */
public final class HotHistory {
  private static final Logger LOG = LoggerFactory.getLogger(HotHistory.class);
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Object>> OBJECT = new TypeReference<>() {};
  private static final String SUFFIX = ".jsonl";

  private final Path directory;
  private final ReentrantLock lock = new ReentrantLock();

  /** The directory is created on the first write. */
  public HotHistory(Path directory) {
    this.directory = directory;
  }

  private static LocalDate day(long millis) {
    return Instant.ofEpochMilli(millis).atZone(ZoneOffset.UTC).toLocalDate();
  }

  /** Appends records, and keeps the history of {@code retentionDays} days before today. */
  public void append(List<HotRecord> records, long nowMillis, long retentionDays) {
    lock.lock();
    try {
      Files.createDirectories(directory);
      if (!records.isEmpty()) {
        Files.write(
            directory.resolve(day(nowMillis) + SUFFIX),
            Lists.transform(records, record -> JSON.writeValueAsString(record.toJson())),
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      }
      LocalDate oldest = day(nowMillis).minusDays(retentionDays);
      for (Path file : files()) {
        if (file.getFileName().toString().compareTo(oldest + SUFFIX) < 0) {
          Files.delete(file);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write hot region history to " + directory, e);
    } finally {
      lock.unlock();
    }
  }

  /** The history files, oldest first. */
  private List<Path> files() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> file.toString().endsWith(SUFFIX)).sorted().toList();
    }
  }

  /**
   * The records of a time range, read from disk as the stream is consumed.
   *
   * @param fromMillis the inclusive start, in wall-clock time
   * @param toMillis the inclusive end, in wall-clock time
   */
  public Stream<HotRecord> find(long fromMillis, long toMillis, Predicate<HotRecord> matcher) {
    String first = day(fromMillis) + SUFFIX;
    String last = day(toMillis) + SUFFIX;
    try {
      return files().stream()
          .filter(file -> {
            String name = file.getFileName().toString();
            return name.compareTo(first) >= 0 && name.compareTo(last) <= 0;
          })
          .<HotRecord>mapMulti(HotHistory::read)
          .filter(
              record -> record.updateMillis() >= fromMillis && record.updateMillis() <= toMillis)
          .filter(matcher);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list hot region history in " + directory, e);
    }
  }

  private static void read(Path file, Consumer<HotRecord> consumer) {
    // Unlike Files.newBufferedReader, this reader does not fail at corrupt UTF-8.
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        parse(file, line).ifPresent(consumer);
      }
    } catch (NoSuchFileException e) {
      LOG.atDebug().addKeyValue("path", file).log("hot region history file has expired");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read hot region history from " + file, e);
    }
  }

  private static Optional<HotRecord> parse(Path file, String line) {
    try {
      return Optional.of(HotRecord.fromJson(JSON.readValue(line, OBJECT)));
    } catch (JacksonException | IllegalArgumentException e) {
      LOG.atWarn().addKeyValue("path", file).log("skipping a corrupt hot region history record");
      return Optional.empty();
    }
  }
}
