package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ForegroundProcessTest {
  @Test
  @Timeout(120)
  void signalEndsTheProcessEvenIfAComponentHangs() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                StuckServer.class.getName())
            .redirectErrorStream(true)
            .start();
    assertThat(process.inputReader().readLine()).isEqualTo("started");
    process.toHandle().destroy(); // Process.destroy() would also close the output stream.
    assertThat(process.inputReader().lines())
        .containsExactly("rutile: timed out waiting for a component to stop; forcing exit");
    assertThat(process.waitFor()).isOne();
  }

  /** A server with a component that never stops. */
  static final class StuckServer {
    private StuckServer() {}

    public static void main(String[] args) throws InterruptedException {
      ForegroundProcess.run(
          process -> {
            process.register(() -> new CountDownLatch(1).await());
            System.out.println("started");
          },
          Duration.ofMillis(100));
    }
  }
}
