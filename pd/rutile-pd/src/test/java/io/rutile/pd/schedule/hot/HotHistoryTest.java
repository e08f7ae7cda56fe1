package io.rutile.pd.schedule.hot;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HotHistoryTest {
  private static final long DAY = 86_400_000L;
  private static final long NOW = 1_700_000_000_000L;

  @TempDir Path directory;

  private static HotRecord record(long millis, long region) {
    return new HotRecord(
        millis, region, region * 10, 1, true, false, "write", 5, 1.5, 2, 3, "61", "62");
  }

  @Test
  void storesRecordsAndDeletesExpiredDays() throws Exception {
    HotHistory history = new HotHistory(directory.resolve("hot"));
    assertThat(history.find(0, NOW, record -> true)).isEmpty();
    history.append(List.of(record(NOW - 2 * DAY, 1)), NOW - 2 * DAY, 7);
    history.append(List.of(record(NOW - 1, 2), record(NOW, 3)), NOW, 7);

    assertThat(new HotHistory(directory.resolve("hot")).find(0, NOW, record -> true))
        .containsExactly(record(NOW - 2 * DAY, 1), record(NOW - 1, 2), record(NOW, 3));
    assertThat(history.find(NOW - 1, NOW - 1, record -> true)).containsExactly(record(NOW - 1, 2));
    assertThat(history.find(0, NOW, record -> record.regionId() == 3)).hasSize(1);

    history.append(List.of(), NOW, 1);
    assertThat(history.find(0, NOW, record -> true)).hasSize(2);
  }

  @Test
  void aTruncatedLineIsSkipped() throws Exception {
    HotHistory history = new HotHistory(directory);
    history.append(List.of(record(NOW, 1)), NOW, 7);
    try (Stream<Path> files = Files.list(directory)) {
      Files.writeString(
          files.findFirst().orElseThrow(), "{\"update_time\":17", StandardOpenOption.APPEND);
    }
    assertThat(history.find(0, NOW, record -> true)).containsExactly(record(NOW, 1));
  }
}
