package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompactionListenerTest {
  @TempDir Path directory;

  @Test
  void aCompactionEmitsAFlightRecorderEvent() throws Exception {
    Path file = directory.resolve("engine.jfr");
    try (Recording recording = new Recording();
        RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      recording.start();
      try (WriteBatch batch = engine.newWriteBatch()) {
        batch.put(Cf.WRITE, new byte[] {1}, new byte[1000]);
        engine.write(batch, true);
      }
      engine.compactRange(Cf.WRITE, new byte[0], new byte[0], true);
      recording.dump(file);
    }
    assertThat(RecordingFile.readAllEvents(file))
        .filteredOn(event -> event.getEventType().getName().equals("rutile.Compaction"))
        .anySatisfy(event -> {
          assertThat(event.getString("family")).isEqualTo("write");
          assertThat(event.getLong("written")).isPositive();
        });
  }
}
