package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpaceReserveTest {
  @TempDir Path directory;

  @Test
  void aShareOfTheReserveIsHeldUntilTheNextStart() throws IOException {
    long free = Files.getFileStore(directory).getUnallocatedSpace();
    SpaceReserve.reserve(directory, 500 << 20);
    Path file = directory.resolve("space_placeholder_file");
    assertThat(file).hasSize(100 << 20);
    assertThat(Files.getFileStore(directory).getUnallocatedSpace())
        .as("the blocks are allocated, allowing for other activity on this disk")
        .isLessThan(free - (20 << 20));
    SpaceReserve.release(directory);
    assertThat(file).doesNotExist();
  }

  @Test
  void noPlaceholderIsCreatedIfTheReserveIsZeroOrDoesNotFit() throws IOException {
    SpaceReserve.reserve(directory, Long.MAX_VALUE);
    SpaceReserve.reserve(directory, 0);
    assertThat(directory).isEmptyDirectory();
  }
}
