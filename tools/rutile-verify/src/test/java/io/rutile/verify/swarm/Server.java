package io.rutile.verify.swarm;

import io.rutile.verify.process.ServerJvm;
import io.rutile.verify.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** A store or PD member process, with the state that fault injection needs. */
final class Server extends ServerProcess {
  /** Decides whether an exit that the harness did not request is acceptable. */
  interface ExitPolicy {
    ExitPolicy NEVER = _ -> false;

    /** Returns whether the exit had a legitimate cause. It may restart the server. */
    boolean isExpected(String log) throws IOException;
  }

  /** TiKV exits if a call to PD fails while it starts. */
  private static final Pattern TIKV_STARTED_WITHOUT_PD =
      Pattern.compile(
          "failed to get timestamp from PD|Causal timestamp provider initialize failed"
              + "|failed to (bootstrap|start) raft_server.*RpcFailure");

  /** Contains the data directory, and is where {@link #disk} is mounted. */
  final Path home;

  Optional<LoopDisk> disk = Optional.empty();
  ExitPolicy exitPolicy = ExitPolicy.NEVER;

  boolean isTikv;

  /** False before a server is added and after it is removed. */
  volatile boolean isMember = true;

  private final Function<Server, List<String>> command;

  Server(Path home, boolean isPd, Function<Server, List<String>> command, ServerJvm jvm) {
    super(home.getFileName().toString(), isPd, home.resolve("data"), Path.of(home + ".log"), jvm);
    this.home = home;
    this.command = command;
  }

  void start() {
    start(command.apply(this));
  }

  /** Returns whether an exit that the harness did not request is acceptable. It may restart. */
  boolean acceptsExit(String log) throws IOException {
    String reason = exitReason(log).orElse("");
    boolean hasHung = disk.isPresent() && reason.contains("fail-fast: disk probe timed out");
    if (isTikv && (hasHung || TIKV_STARTED_WITHOUT_PD.matcher(reason).find())) {
      start(); // As its service manager does.
      return true;
    }
    return exitPolicy.isExpected(log);
  }

  /** The log line that gives a server's reason for exiting. */
  static Optional<String> exitReason(String log) {
    return log.lines()
        .filter(line -> line.startsWith("rutile") || line.contains("[FATAL]"))
        .reduce((_, last) -> last);
  }
}
