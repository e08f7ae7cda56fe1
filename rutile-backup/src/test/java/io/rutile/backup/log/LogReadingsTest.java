package io.rutile.backup.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.backup.StreamBackupTaskInfo;
import io.rutile.proto.metapb.Region;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LogReadingsTest {
  private final LogReadings readings =
      new LogReadings(List.of(region(2, 900), region(3, 700)), () -> 4096);

  @Test
  void theStoreIsAsFarAsItsLastRegion() {
    assertThat(read())
        .containsEntry("store_last_checkpoint_ts", 700.0)
        .containsEntry("store_last_checkpoint_region_id", 3.0)
        .containsEntry("observed_region", 2.0)
        .containsEntry("heap_memory", 4096.0)
        .doesNotContainKey("task_status");
  }

  @Test
  void aTaskIsFailingUntilATurnSucceeds() {
    readings.onTasks(List.of(task(false)));
    readings.onTurn(true);
    assertThat(read()).containsEntry("task_status", 2.0).containsEntry("errors", 1.0);

    readings.onTurn(false);
    assertThat(read()).containsEntry("task_status", 0.0).containsEntry("errors", 1.0);

    readings.onTasks(List.of(task(true)));
    assertThat(read()).containsEntry("task_status", 1.0);
  }

  private Map<String, Double> read() {
    Map<String, Double> values = new TreeMap<>();
    readings.read((name, labels, value) -> values.put(name.replace("tikv_log_backup_", ""), value));
    return values;
  }

  private static RegionLog region(long id, long checkpoint) {
    return new RegionLog(Region.newBuilder().setId(id).build(), checkpoint);
  }

  private static LogTasks.Task task(boolean paused) {
    return new LogTasks.Task(
        StreamBackupTaskInfo.newBuilder().setName("daily").build(), List.of(), paused);
  }
}
