package io.rutile.cli.kv;

import io.rutile.bench.flags.SecondsConverter;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "put", description = "Sets the value of a key.")
final class PutCommand extends KvSubcommand {
  /** Four times what stores accept by default, and small enough for a tool's heap. */
  private static final int MAX_STDIN_MIB = 32;

  @Parameters(index = "0", paramLabel = "KEY")
  private String key;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "Without it, the value is all of stdin, byte for byte")
  private @Nullable String value;

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      converter = SecondsConverter.class,
      description =
          "Time after which the key expires, such as 90 (seconds) or 1h30m; needs --raw and storage.enable-ttl")
  private @Nullable Integer ttlSeconds;

  @Override
  int run() throws IOException {
    if (ttlSeconds != null && !raw) {
      throw usageError("--ttl needs --raw: transactional keys expire only through the Java client");
    }
    Duration ttl =
        ttlSeconds == null ? null : Duration.ofSeconds(requirePositive("--ttl", ttlSeconds));
    Bytes keyBytes = decodeKey(key);
    Bytes valueBytes = value == null ? readStdin() : decode(value);
    try (Rutile db = connect()) {
      if (ttl != null) {
        db.raw().put(keyBytes, valueBytes, ttl);
      } else if (raw) {
        db.raw().put(keyBytes, valueBytes);
      } else {
        db.update(txn -> txn.put(keyBytes, valueBytes));
      }
    }
    return ExitCode.OK;
  }

  private Bytes readStdin() throws IOException {
    if (streams().inIsTerminal()) {
      printErr("Type the value, then press Ctrl-D.");
    }
    int limit = MAX_STDIN_MIB << 20;
    byte[] bytes = streams().in().readNBytes(limit + 1);
    if (bytes.length > limit) {
      throw usageError("the value on stdin is larger than " + MAX_STDIN_MIB + " MiB");
    }
    return Bytes.of(bytes);
  }
}
