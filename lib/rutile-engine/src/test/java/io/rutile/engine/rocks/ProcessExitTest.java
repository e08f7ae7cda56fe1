package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.DataCipher;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.MasterKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a process exits with its status even though RocksDB's threads are attached to the JVM.
 */
@EnabledOnOs(
    value = OS.LINUX,
    architectures = {"amd64", "aarch64"})
class ProcessExitTest {
  private static final int STATUS = 7;

  @TempDir Path directory;

  @Test
  void exitsWithOpenEngineAfterEncryptedFlush() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                ChildProcess.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output").toFile())
            .start();
    try {
      assertThat(process.waitFor(40, TimeUnit.SECONDS)).as("exits").isTrue();
      assertThat(process.exitValue())
          .as(Files.readString(directory.resolve("output")))
          .isEqualTo(STATUS);
    } finally {
      process.destroyForcibly();
    }
  }

  static final class ChildProcess {
    private ChildProcess() {}

    public static void main(String[] arguments) throws IOException {
      Path directory = Path.of(arguments[0]);
      FileKeys keys =
          FileKeys.open(
              directory,
              MasterKey.read(
                  Files.writeString(directory.resolve("master"), "ab".repeat(32) + "\n")),
              Optional.empty(),
              DataCipher.AES256_CTR,
              Duration.ofDays(7),
              Clock.system());
      RocksKvEngine engine =
          RocksKvEngine.open(directory.resolve("db"), RocksConfig.small(), Map.of(), keys);
      WriteBatch batch = engine.newWriteBatch();
      batch.put(Cf.DEFAULT, new byte[] {1}, new byte[] {2});
      engine.write(batch, true);
      engine.flush();
      System.exit(STATUS);
    }
  }
}
