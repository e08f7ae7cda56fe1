package io.rutile.verify.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.rutile.base.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * A {@code tikv-server} or {@code pd-server} under test, which keeps its ports and files across
 * restarts. Except for {@link #close}, only the test thread modifies it; any thread may read it.
 */
public class ServerProcess {
  public final String name;
  public final boolean isPd;
  public final int port = FreePorts.next();

  /** A store's status port, or a PD member's peer port. */
  public final int statusOrPeerPort = FreePorts.next();

  /** The proxies for {@link #port} and, for a PD member, its peer port. */
  public final List<ChaosProxy> proxies = new ArrayList<>();

  /** The launcher of another release; empty for this build. */
  public Optional<Path> launcher = Optional.empty();

  private final Path data;
  private final Path output;
  private final ServerJvm jvm;
  private int advertisedPort = port;
  private int advertisedPeerPort = statusOrPeerPort;
  private volatile Optional<RutileProcess> process = Optional.empty();
  private long outputStart;
  private long endedNanos;
  private boolean closed;

  /**
   * @param output receives stdout and stderr, including the log unless a flag redirects it
   */
  public ServerProcess(String name, boolean isPd, Path data, Path output, ServerJvm jvm) {
    this.name = name;
    this.isPd = isPd;
    this.data = data;
    this.output = output;
    this.jvm = jvm;
  }

  /**
   * Makes the server advertise a proxy, so that {@code links} can cut it off. Call this before
   * starting the server.
   */
  public void addProxy(Links links, ChaosProxy.Owners owners) {
    advertisedPort = FreePorts.next();
    proxies.add(new ChaosProxy(advertisedPort, name, port, links, owners));
  }

  /** Like {@link #addProxy}, for a PD member's peer port. */
  public void addPeerProxy(Links links, ChaosProxy.Owners owners) {
    advertisedPeerPort = FreePorts.next();
    proxies.add(new ChaosProxy(advertisedPeerPort, name, statusOrPeerPort, links, owners));
  }

  /**
   * Returns the command line of a PD member. A member that is not among the initial members joins
   * them.
   *
   * @param url converts a port to a URL
   */
  public List<String> pdCommand(
      Path config, List<? extends ServerProcess> initialMembers, IntFunction<String> url) {
    return List.of(
        "pd-server",
        "--name=" + name,
        "--config=" + config,
        "--data-dir=" + data,
        "--client-urls=" + url.apply(port),
        "--advertise-client-urls=" + url.apply(advertisedPort),
        "--peer-urls=" + url.apply(statusOrPeerPort),
        "--advertise-peer-urls=" + url.apply(advertisedPeerPort),
        initialMembers.contains(this)
            ? initialMembers.stream()
                .map((ServerProcess pd) -> pd.name + "=" + url.apply(pd.advertisedPeerPort))
                .collect(joining(",", "--initial-cluster=", ""))
            : initialMembers.stream()
                .map((ServerProcess pd) -> url.apply(pd.advertisedPort))
                .collect(joining(",", "--join=", "")));
  }

  public List<String> storeCommand(Path config, List<String> pdEndpoints) {
    return List.of(
        "tikv-server",
        "--config=" + config,
        "--data-dir=" + data,
        "--pd=" + String.join(",", pdEndpoints),
        "--addr=127.0.0.1:" + port,
        "--advertise-addr=" + address(),
        "--status-addr=" + httpAddress());
  }

  /** Starts a process unless one has already been started, and does not wait for it. */
  public synchronized void start(List<String> command) {
    if (!isStarted() && !closed) {
      outputStart = output.toFile().length();
      process =
          Optional.of(
              launcher
                  .map(other -> RutileProcess.launch(other, output, command, jvm.environment()))
                  .orElseGet(() -> RutileProcess.start(output, command, jvm.environment())));
    }
  }

  public Path data() {
    return data;
  }

  /** The advertised address. */
  public String address() {
    return "127.0.0.1:" + advertisedPort;
  }

  /** The address at which the server serves HTTP, without a proxy. */
  public String httpAddress() {
    return "127.0.0.1:" + (isPd ? port : statusOrPeerPort);
  }

  /**
   * True from {@link #start} until {@link #kill} or {@link #stop}, even if the process has exited
   * by itself.
   */
  public boolean isStarted() {
    return process.isPresent();
  }

  public boolean isAlive() {
    return process.filter(RutileProcess::alive).isPresent();
  }

  public Duration downtime() {
    return isStarted() ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - endedNanos);
  }

  public Optional<Long> pid() {
    return process.map(RutileProcess::pid);
  }

  /** Sends SIGKILL or SIGTERM. Does not wait. */
  public void signal(boolean kill) {
    pid()
        .flatMap(ProcessHandle::of)
        .ifPresent(kill ? ProcessHandle::destroyForcibly : ProcessHandle::destroy);
  }

  /** Sends SIGTERM, and waits for the exit. */
  public void stop() {
    process.ifPresent(RutileProcess::stop);
    kill();
  }

  /** Sends SIGKILL, and waits for the exit. */
  public void kill() {
    process.ifPresent(RutileProcess::close);
    process = Optional.empty();
    endedNanos = System.nanoTime();
  }

  /**
   * Kills the server permanently. A shutdown hook may call this while the test thread still runs.
   */
  public synchronized void close() {
    closed = true;
    kill();
    proxies.forEach(ChaosProxy::close);
  }

  public void setPaused(boolean paused) {
    process.ifPresent(paused ? RutileProcess::pause : RutileProcess::resume);
  }

  /** Redirects new connections to this server's addresses to {@code target}. */
  public void resolveTo(ServerProcess target) {
    proxies.getFirst().redirect(target.port);
    if (isPd) {
      proxies.getLast().redirect(target.statusOrPeerPort);
    }
  }

  /** Returns the output of the latest process. */
  public String log() throws IOException {
    return logFrom(outputStart);
  }

  public String logFrom(long offset) throws IOException {
    try (InputStream in = Files.newInputStream(output)) {
      in.skipNBytes(offset);
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
