package io.rutile.verify.swarm;

import io.rutile.base.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the machine and the command line provide for a run.
 *
 * @param launcher a launcher that runs the servers instead of this build
 * @param previous the release that an upgrade starts from
 * @param tikv TiKV's {@code tikv-server}; if present, odd seeds migrate from TiKV and back
 * @param extraConfig a line of TOML for every store
 */
record Environment(
    Optional<Path> launcher,
    Optional<Path> previous,
    Optional<Path> tikv,
    Optional<String> loopDiskError,
    String extraConfig) {
  static Environment detect() throws IOException {
    Path scratch = Files.createTempDirectory("swarm-probe");
    Optional<String> loopDiskError = LoopDisk.unavailableReason(scratch.resolve("disk"));
    Directories.delete(scratch);
    return new Environment(
        path("rutile.launcher"),
        path("rutile.previous"),
        path("rutile.tikv"),
        loopDiskError,
        System.getProperty("rutile.config", ""));
  }

  private static Optional<Path> path(String property) {
    return Optional.ofNullable(System.getProperty(property))
        .filter(value -> !value.isEmpty())
        .map(Path::of);
  }

  /** The most similar fault that can be injected on this machine. */
  Plan.Kind substitute(Plan.Kind kind) {
    if (!kind.needsLoopDisk() || loopDiskError.isEmpty()) {
      return kind;
    }
    return kind == Plan.Kind.POWER_CUT ? Plan.Kind.KILL : Plan.Kind.PAUSE;
  }

  List<String> limitations(Plan plan) {
    List<String> lines = new ArrayList<>();
    plan.events()
        .map(Plan.Event::kind)
        .distinct()
        .filter(kind -> substitute(kind) != kind)
        .forEach(kind ->
            lines.add(kind + " becomes " + substitute(kind) + ": " + loopDiskError.orElseThrow()));
    if (plan.has(Plan.Kind.UPGRADE) && previous.isEmpty()) {
      lines.add("UPGRADE becomes a rolling restart: -Drutile.previous is not set");
    }
    return lines;
  }

  String replayCommand(long seed) {
    return "bin/test SwarmTest -Drutile.seed="
        + seed
        + launcher.map(path -> " -Drutile.launcher=" + path).orElse("")
        + previous.map(path -> " -Drutile.previous=" + path).orElse("")
        + tikv.map(path -> " -Drutile.tikv=" + path).orElse("")
        + (extraConfig.isEmpty() ? "" : " '-Drutile.config=" + extraConfig + "'");
  }
}
