package io.rutile.verify.swarm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.testing.FreePorts;
import io.rutile.verify.process.ChaosProxy;
import io.rutile.verify.process.RutileProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * A store or PD member. Its ports and files outlive its processes. The test thread changes it; any
 * thread may read it.
 */
final class Server {
  /** Decides about an exit that the harness did not ask for. */
  interface ExitPolicy {
    ExitPolicy NEVER = _ -> false;

    /** Returns whether the exit had a cause, and may restart the server. */
    boolean excuses(String log) throws IOException;
  }

  final String name;
  final boolean isPd;
  final Path home;
  final int port = FreePorts.next();
  final int advertisedPort = FreePorts.next();

  /** A store's status port, or a PD member's peer port. */
  final int secondPort = FreePorts.next();

  final int advertisedPeerPort = FreePorts.next();

  /** In front of {@link #port}, and of a PD member's peer port. */
  final List<ChaosProxy> proxies = new ArrayList<>();

  Optional<LoopDisk> disk = Optional.empty();
  Optional<Path> launcher = Optional.empty();
  ExitPolicy exitPolicy = ExitPolicy.NEVER;

  /** False before a server is added and after it is removed. */
  volatile boolean member = true;

  private final Function<Server, List<String>> arguments;
  private final Map<String, String> environment;
  private volatile Optional<RutileProcess> process = Optional.empty();
  private long logStart;
  private long endedNanos;
  private boolean closed;

  Server(
      Path home,
      boolean isPd,
      Function<Server, List<String>> arguments,
      Map<String, String> environment) {
    this.name = home.getFileName().toString();
    this.home = home;
    this.isPd = isPd;
    this.arguments = arguments;
    this.environment = environment;
  }

  Path data() {
    return home.resolve("data");
  }

  String address() {
    return "127.0.0.1:" + advertisedPort;
  }

  private Path logFile() {
    return Path.of(home + ".log");
  }

  /** Starts a process unless there is one, and does not wait for it. */
  synchronized void start() {
    if (process.isEmpty() && !closed) {
      logStart = logFile().toFile().length();
      List<String> words = arguments.apply(this);
      process =
          Optional.of(
              launcher
                  .map(other -> RutileProcess.launch(other, logFile(), words, environment))
                  .orElseGet(() -> RutileProcess.start(logFile(), words, environment)));
    }
  }

  /** True from {@link #start} until the harness has ended the process or handled its exit. */
  boolean isStarted() {
    return process.isPresent();
  }

  boolean isAlive() {
    return process.filter(RutileProcess::alive).isPresent();
  }

  Duration downtime() {
    return isStarted() ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - endedNanos);
  }

  Optional<Long> pid() {
    return process.map(RutileProcess::pid);
  }

  /** Sends SIGKILL or SIGTERM. Does not wait. */
  void signal(boolean kill) {
    pid()
        .flatMap(ProcessHandle::of)
        .ifPresent(kill ? ProcessHandle::destroyForcibly : ProcessHandle::destroy);
  }

  void kill() {
    process.ifPresent(RutileProcess::close);
    process = Optional.empty();
    endedNanos = System.nanoTime();
  }

  /** Kills it for good. The shutdown hook calls this while the test thread still runs. */
  synchronized void close() {
    closed = true;
    kill();
  }

  void setPaused(boolean paused) {
    process.ifPresent(paused ? RutileProcess::pause : RutileProcess::resume);
  }

  /** New connections to this server's addresses reach {@code target}. */
  void resolveTo(Server target) {
    proxies.getFirst().redirect(target.port);
    if (isPd) {
      proxies.getLast().redirect(target.secondPort);
    }
  }

  /** What the latest process has logged. */
  String log() throws IOException {
    return logFrom(logStart);
  }

  String logFrom(long offset) throws IOException {
    try (InputStream in = Files.newInputStream(logFile())) {
      in.skipNBytes(offset);
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  /** The line in which a server says why it exits. */
  static Optional<String> exitReason(String log) {
    return log.lines()
        .filter(line -> line.startsWith("rutile") || line.contains("[FATAL]"))
        .reduce((_, last) -> last);
  }

  @Override
  public String toString() {
    return name;
  }
}
