package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A container of {@link Pods}. Its PID 1 is the child of {@code process}, which exits when that
 * child does.
 */
record Pod(Process process, String address, Path log) {
  /**
   * Returns the container's PID 1, or empty before it has entered the image and after it has
   * exited.
   */
  private Optional<ProcessHandle> init() {
    return process
        .children()
        .filter(child -> Files.isSymbolicLink(Path.of("/proc/" + child.pid() + "/root/pd-server")))
        .findAny();
  }

  /** Runs a command inside the container, as {@code kubectl exec} and probes do. */
  Programs.Result exec(List<String> command) throws IOException, InterruptedException {
    Optional<ProcessHandle> init = init();
    if (init.isEmpty()) {
      return new Programs.Result(1, "the container is not running");
    }
    String enter =
        "nsenter -t " + init.get().pid() + " -n -m -u -p -r -w -S 1000 -G 1000 /usr/bin/env -i";
    return Programs.tryRun(
        Stream.of(
                List.of(enter.split(" ")), List.of("PATH=/usr/bin", Programs.QUICK_START), command)
            .flatMap(List::stream)
            .toArray());
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. Returns the exit status. */
  int stop(Duration grace) throws InterruptedException {
    init().ifPresentOrElse(ProcessHandle::destroy, this::kill);
    if (!process.waitFor(grace.toMillis(), TimeUnit.MILLISECONDS)) {
      kill();
    }
    return process.exitValue();
  }

  void kill() {
    Programs.kill(process);
  }

  /** Repeats a command until it succeeds, and returns its output. */
  String awaitSuccess(List<String> command) {
    return await(String.join(" ", command))
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(500))
        .failFast(() -> assertThat(process.isAlive()).as(Files.readString(log)).isTrue())
        .until(() -> exec(command), result -> result.exitCode() == 0)
        .output();
  }

  /** The body of the first successful response to curl with these arguments. */
  String curl(String arguments) {
    return awaitSuccess(List.of(("curl --fail -sS --max-time 5 " + arguments).split(" ")));
  }

  JsonNode json(String curlArguments) {
    return JsonMapper.shared().readTree(curl(curlArguments));
  }

  /** The first number of a line in the process's {@code /proc/PID/status}. */
  long status(String field) throws IOException {
    String status = Files.readString(Path.of("/proc/" + init().orElseThrow().pid() + "/status"));
    Matcher value = Pattern.compile(field + ":\\s+(\\d+)").matcher(status);
    assertThat(value.find()).as(field).isTrue();
    return Long.parseLong(value.group(1));
  }
}
