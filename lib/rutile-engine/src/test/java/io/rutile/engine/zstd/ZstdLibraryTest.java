package io.rutile.engine.zstd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import java.io.File;
import java.io.InputStream;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;

class ZstdLibraryTest {
  /**
   * {@code SymbolLookup.loaderLookup} can also find RocksDB's incompatible copy of zstd, depending
   * on when RocksDB is loaded.
   */
  @Test
  void zstdDoesNotSearchOtherLibrariesForItsFunctions() throws Exception {
    File file = new File(Zstd.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (JarFile jar = new JarFile(file)) {
      List<JarEntry> classes = jar.stream().filter(e -> e.getName().endsWith(".class")).toList();
      assertThat(classes).isNotEmpty();
      for (JarEntry entry : classes) {
        try (InputStream code = jar.getInputStream(entry)) {
          assertThat(new String(code.readAllBytes(), ISO_8859_1).contains("loaderLookup"))
              .as("%s uses SymbolLookup.loaderLookup", entry)
              .isFalse();
        }
      }
    }
  }
}
