package io.rutile.engine.api;

import io.rutile.base.file.IncrementalSync;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads and writes a store's files, which may be encrypted on disk. Any file that the engine will
 * read, or has written, must be accessed through this. Thread-safe.
 */
public interface DataFiles {
  /** Unencrypted files. */
  DataFiles PLAIN =
      new DataFiles() {
        @Override
        public InputStream read(Path file) throws IOException {
          return Files.newInputStream(file);
        }

        @Override
        public OutputStream write(Path file) throws IOException {
          return IncrementalSync.newOutputStream(file);
        }

        @Override
        public long size(Path file) throws IOException {
          return Files.size(file);
        }
      };

  InputStream read(Path file) throws IOException;

  /** Creates or truncates the file. */
  OutputStream write(Path file) throws IOException;

  /** The length of the plaintext. */
  long size(Path file) throws IOException;
}
