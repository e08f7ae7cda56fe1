package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.disk.DiskSpace.Usage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileDiskSpaceTest {
  private static final long GIB = 1L << 30;

  @TempDir Path directory;

  @Test
  void usageFollowsTheConfiguredCapacity() throws IOException {
    assertThat(usage(GIB, 8 << 20, 0)).isEqualTo(Usage.NORMAL);
    assertThat(usage(GIB, GIB - (3 << 20), 0)).isEqualTo(Usage.ALMOST_FULL);
    assertThat(usage(GIB, GIB - (2 << 20), 0)).isEqualTo(Usage.ALREADY_FULL);
  }

  @Test
  void spaceForUnflushedDataIsNotFree() throws IOException {
    long free = Files.getFileStore(directory).getUsableSpace();
    assertThat(usage(0, 0, free + GIB)).isEqualTo(Usage.ALREADY_FULL);
  }

  private Usage usage(long capacity, long used, long unflushed) throws IOException {
    return new FileDiskSpace(
            directory, capacity, 4 << 20, () -> new FileDiskSpace.StoreUsage(used, unflushed))
        .usage();
  }
}
