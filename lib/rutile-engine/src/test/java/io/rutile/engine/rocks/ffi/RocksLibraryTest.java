package io.rutile.engine.rocks.ffi;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class RocksLibraryTest {
  @Test
  void theBundledLibraryIsTheAuditedOne() {
    RocksLibrary.load();
    assertThat(RocksLibrary.version())
        .as("follow the upgrade checklist in docs/internals/unsafe-code.md")
        .isEqualTo(RocksLibrary.AUDITED_VERSION);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void killedServersLeaveNoFileBehind() throws IOException {
    RocksLibrary.load();
    List<String> loaded =
        Files.readAllLines(Path.of("/proc/self/maps")).stream()
            .filter(line -> line.contains("librocksdbjni"))
            .toList();
    assertThat(loaded).isNotEmpty().allMatch(line -> line.endsWith("(deleted)"));
  }
}
