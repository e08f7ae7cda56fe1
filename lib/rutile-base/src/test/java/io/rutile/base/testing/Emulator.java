package io.rutile.base.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A cloud emulator from the PATH, running on loopback. {@code .ci/install-emulators} installs the
 * emulators.
 */
public final class Emulator implements AutoCloseable {
  public static final String AZURE_ACCOUNT = "tester";
  public static final String AZURE_KEY = Base64.getEncoder().encodeToString(new byte[64]);

  private final Process process;
  private final int port;

  private Emulator(Process process, int port) {
    this.process = process;
    this.port = port;
  }

  /** Starts an Azure Blob Storage emulator with one account. */
  public static Emulator azurite(Path directory) throws IOException {
    return start(
        directory,
        "azurite-blob --blobHost 127.0.0.1 --blobPort PORT --inMemoryPersistence --silent"
            + " --disableTelemetry",
        Map.of("AZURITE_ACCOUNTS", AZURE_ACCOUNT + ":" + AZURE_KEY));
  }

  public static Emulator gcs(Path directory) throws IOException {
    return start(
        directory,
        "fake-gcs-server -scheme http -host 127.0.0.1 -port PORT -backend memory",
        Map.of());
  }

  /** Starts an S3 and AWS KMS emulator. */
  public static Emulator moto(Path directory) throws IOException {
    return start(directory, "moto_server -H 127.0.0.1 -p PORT", Map.of());
  }

  /**
   * @param command a space-separated command line, in which {@code PORT} stands for a free port
   */
  private static Emulator start(Path directory, String command, Map<String, String> environment)
      throws IOException {
    int port = FreePorts.next();
    String[] words = command.replace("PORT", String.valueOf(port)).split(" ");
    assumeTrue(
        Stream.of(System.getenv("PATH").split(File.pathSeparator))
            .anyMatch(entry -> Files.isExecutable(Path.of(entry, words[0]))),
        words[0] + " is not on the PATH; see .ci/install-emulators");
    Path log = directory.resolve("emulator.log");
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().putAll(environment);
    Emulator emulator = new Emulator(builder.start(), port);
    try {
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> !emulator.process.isAlive() || emulator.isListening());
      assertThat(emulator.process.isAlive()).as(Files.readString(log)).isTrue();
      return emulator;
    } catch (RuntimeException e) {
      emulator.close();
      throw e;
    }
  }

  private boolean isListening() {
    try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  public int port() {
    return port;
  }

  public String url() {
    return "http://127.0.0.1:" + port;
  }

  /** Sends a request that must succeed, and returns the body of its response. */
  public String send(String method, String target, String json)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url() + target))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
      return response.body();
    }
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
