package io.rutile.embedded;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;

@Tag("night")
@EnabledOnOs(
    value = OS.LINUX,
    architectures = {"amd64", "aarch64"})
class HostExitTest {
  private static final int HANDLER_STATUS = 42;

  @TempDir Path directory;

  @Test
  void closingEncryptedClusterKeepsHostRocksDbThreadsAndExitHandlers() throws Exception {
    assertThat(runHost(true)).isEqualTo(HANDLER_STATUS);
  }

  @Test
  void anOpenClusterServesShutdownHooksAndDoesNotHangTheExit() throws Exception {
    assertThat(runHost(false)).isZero();
  }

  private int runHost(boolean closeCluster) throws Exception {
    Path key = Files.writeString(directory.resolve("key"), "ab".repeat(32) + "\n");
    Path output = directory.resolve("output");
    Process host =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                Host.class.getName(),
                key.toString(),
                directory.resolve("own").toString(),
                String.valueOf(closeCluster))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(host.waitFor(3, TimeUnit.MINUTES)).as("exits").isTrue();
      assertThat(Files.readString(output))
          .contains("written")
          .doesNotContain("Exception in thread");
      return host.exitValue();
    } finally {
      host.destroyForcibly();
    }
  }

  /** The host process. Its native exit handler changes the exit status, to show that it ran. */
  static final class Host {
    private Host() {}

    @SuppressWarnings("restricted")
    public static void main(String[] arguments) throws Throwable {
      SymbolLookup libc = Linker.nativeLinker().defaultLookup();
      Linker.nativeLinker()
          .downcallHandle(
              libc.findOrThrow("__cxa_atexit"),
              FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, ADDRESS))
          .invoke(
              libc.findOrThrow("_exit"),
              MemorySegment.ofAddress(HANDLER_STATUS),
              MemorySegment.NULL);
      Map<String, String> encrypted =
          Map.of(
              "security.encryption.data-encryption-method", "aes256-ctr",
              "security.encryption.master-key.type", "file",
              "security.encryption.master-key.path", arguments[0]);
      RutileCluster cluster = RutileCluster.start(1, encrypted);
      if (Boolean.parseBoolean(arguments[2])) {
        write(cluster);
        try (RocksDB hostDb = RocksDB.open(arguments[1]);
            FlushOptions flushOptions = new FlushOptions()) {
          cluster.close();
          hostDb.put(new byte[1], new byte[1]);
          hostDb.flush(flushOptions);
        }
      } else {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> write(cluster)));
      }
      System.exit(0);
    }

    private static void write(RutileCluster cluster) {
      try (Rutile db = Rutile.connect(cluster.pdEndpoint())) {
        db.raw().put(Bytes.of("k"), Bytes.of("v"));
      }
      System.out.println("written");
    }
  }
}
