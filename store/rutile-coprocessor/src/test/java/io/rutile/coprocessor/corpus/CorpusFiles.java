package io.rutile.coprocessor.corpus;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;

/** Reads the files of recorded TiKV responses. The README beside them describes their formats. */
public final class CorpusFiles {
  public static final Path ROOT = Path.of("src/test/resources/corpus");

  private CorpusFiles() {}

  /** The text of a plain or gzipped file. */
  public static String read(Path file) throws IOException {
    try (InputStream stored = Files.newInputStream(file);
        InputStream plain =
            file.toString().endsWith(".gz") ? new GZIPInputStream(stored) : stored) {
      return new String(plain.readAllBytes(), UTF_8);
    }
  }
}
