package io.rutile.bench.raft;

import io.rutile.bench.flags.SecondsConverter;
import picocli.CommandLine.Option;

/** The command-line options of {@link RaftLoad}. */
final class LoadOptions {
  @Option(
      names = "--in-flight",
      defaultValue = "512",
      description = "Number of writes in flight (default: ${DEFAULT-VALUE}).")
  int inFlight;

  @Option(
      names = "--entry-size",
      defaultValue = "256",
      description = "Size of a write in the Raft log, in bytes (default: ${DEFAULT-VALUE}).")
  int entryBytes;

  @Option(
      names = "--warmup",
      converter = SecondsConverter.class,
      defaultValue = "5",
      description = "Warm-up time in seconds (default: ${DEFAULT-VALUE}).")
  int warmupSeconds;

  @Option(
      names = "--duration",
      converter = SecondsConverter.class,
      defaultValue = "10",
      description =
          "Duration of the measured load in seconds; 0 to skip it (default:"
              + " ${DEFAULT-VALUE}).")
  int durationSeconds;
}
