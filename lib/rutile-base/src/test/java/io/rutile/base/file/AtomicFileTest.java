package io.rutile.base.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileTest {
  @TempDir Path directory;

  @Test
  void replacePreservesSymlinkAndTargetPermissions() throws IOException {
    Path target = Files.writeString(directory.resolve("target"), "old");
    Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rw-r-----"));
    Path link = Files.createSymbolicLink(directory.resolve("link"), target);

    AtomicFile.replace(link, "new".getBytes(UTF_8));

    assertThat(link).isSymbolicLink();
    assertThat(target).hasContent("new");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(target)))
        .isEqualTo("rw-r-----");
  }

  @Test
  void aDanglingLinkIsNotReplaced() throws IOException {
    Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("gone"));
    assertThatThrownBy(() -> AtomicFile.replace(link, new byte[1]))
        .isInstanceOf(NoSuchFileException.class);
    assertThat(link).isSymbolicLink();
  }

  @Test
  void failedWriteKeepsTheOldFileAndRemovesTheTempFile() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    AtomicFile.Contents failing =
        tempFile -> {
          Files.writeString(tempFile, "half");
          throw new IOException("disk full");
        };
    assertThatThrownBy(() -> AtomicFile.replace(file, failing)).hasMessage("disk full");
    assertThat(file).hasContent("old");
    assertThat(directory.toFile().list()).containsExactly("file");
  }
}
