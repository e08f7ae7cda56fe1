package io.rutile.engine.api;

import io.rutile.base.file.IncrementalSync;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The files that a store keeps, which may be encrypted on disk. Who writes a file that the engine
 * will read, or reads one that it wrote, does so through here. Any thread may call.
 */
public interface DataFiles {
  /** Files as they are. */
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

  /** The contents from the beginning. */
  InputStream read(Path file) throws IOException;

  /** Makes the file, or empties the one that is there. */
  OutputStream write(Path file) throws IOException;

  /** Length of the contents. */
  long size(Path file) throws IOException;
}
