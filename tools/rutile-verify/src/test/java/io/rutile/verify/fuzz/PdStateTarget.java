package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.error.CorruptionException;
import io.rutile.meta.MessageFile;
import io.rutile.meta.MetaStateProbe;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Fuzzes PD's snapshot file, with a valid checksum. It must load into a working state or be
 * rejected as corrupt.
 */
final class PdStateTarget implements FuzzTarget {
  private final Path file;
  private final MessageFile<MetaSnapshot> snapshot;

  PdStateTarget(Path directory) {
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    file = directory.resolve("snapshot");
    snapshot = MetaStateProbe.file(file);
  }

  @Override
  public String name() {
    return "pd-state";
  }

  @Override
  public List<byte[]> seeds() {
    return MetaStateProbe.examples();
  }

  @Override
  public void check(byte[] input) {
    CRC32C crc = new CRC32C();
    crc.update(input);
    ByteBuffer stored =
        ByteBuffer.allocate(Long.BYTES + Integer.BYTES + input.length)
            .putLong(MessageFile.SNAPSHOT_MAGIC)
            .putInt((int) crc.getValue())
            .put(input);
    try {
      Files.write(file, stored.array());
      MetaStateProbe.check(snapshot.load());
    } catch (CorruptionException corruption) {
      assertThat(corruption.getMessage()).containsAnyOf(file.toString(), "snapshot of PD's state");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
