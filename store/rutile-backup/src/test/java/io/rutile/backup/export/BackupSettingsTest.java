package io.rutile.backup.export;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackupSettingsTest {
  @Test
  void memoryLimitsTheDefaultThreads() {
    assertThat(BackupSettings.derived(16, 2L << 30, 1)).containsEntry("backup.num-threads", "2");
    assertThat(BackupSettings.derived(16, 32L << 30, 1)).containsEntry("backup.num-threads", "8");
  }
}
