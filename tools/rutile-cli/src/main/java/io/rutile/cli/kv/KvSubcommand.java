package io.rutile.cli.kv;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.base.text.Causes;
import io.rutile.base.tls.TlsFiles;
import io.rutile.bench.flags.SecondsConverter;
import io.rutile.cli.command.HelpRequests;
import io.rutile.cli.command.PdEndpoints;
import io.rutile.cli.pdctl.TlsFlags;
import io.rutile.cli.tikvctl.KeyText;
import io.rutile.client.Bulk;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.KeyReader;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.UndeterminedException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/**
 * The base of all {@code kv} subcommands. It connects, decodes arguments and maps errors to exit
 * codes.
 */
@Command(mixinStandardHelpOptions = true)
abstract class KvSubcommand implements Callable<Integer>, HelpRequests.AcceptsUserData {
  static final int NOT_FOUND = 3;
  static final int UNDETERMINED = 4;

  /** The exit code that a shell reports for a process killed by SIGPIPE. */
  private static final int BROKEN_PIPE = 141;

  /** How keys and values are written on the command line. */
  enum Encoding {
    TEXT,
    ESCAPED,
    HEX,
    TUPLE
  }

  @Option(
      names = "--pd",
      split = ",",
      paramLabel = "HOST:PORT",
      defaultValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
      description = "PD endpoints (default: the variable RUTILE_PD, or 127.0.0.1:2379)")
  private List<String> pd;

  @Option(
      names = "--keyspace",
      paramLabel = "NAME",
      description = "Keyspace to use; required with API V2, where DEFAULT always exists")
  private @Nullable String keyspace;

  @Option(names = "--raw", description = "Use RawKV keys instead of transactional ones")
  boolean raw;

  @Option(
      names = {"-i", "--input"},
      paramLabel = "FORMAT",
      description =
          "Format of keys and values in arguments: text (default), hex, escaped as in the"
              + " output, such as a\\x00b, or tuple, such as (\"order\", 42)")
  private Encoding input = Encoding.TEXT;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = SecondsConverter.class,
      defaultValue = "20s",
      description = "Time limit of each request, including retries (default: ${DEFAULT-VALUE})")
  private int timeoutSeconds;

  @Mixin private TlsFlags tls;
  @ParentCommand private KvCommand parent;
  @Spec private CommandSpec spec;

  /** Validates the arguments, calls {@link #connect} and returns the exit code. */
  abstract int run() throws IOException, InterruptedException;

  @Override
  public final Integer call() throws InterruptedException {
    try {
      return run();
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    } catch (UndeterminedException e) {
      printErr("rutile: " + e.getMessage());
      return UNDETERMINED;
    } catch (RutileClientException e) {
      printErr("rutile: " + e.getMessage());
      return e.getCause() instanceof UndeterminedException ? UNDETERMINED : ExitCode.SOFTWARE;
    } catch (IOException e) {
      if ("Broken pipe".equals(e.getMessage())) {
        return BROKEN_PIPE;
      }
      printErr("rutile: I/O error: " + Causes.describe(e));
      return ExitCode.SOFTWARE;
    }
  }

  final Rutile connect() {
    Duration timeout = Duration.ofSeconds(requirePositive("--timeout", timeoutSeconds));
    ClientOptions options = ClientOptions.DEFAULT.withTimeout(timeout).withConnectTimeout(timeout);
    if (keyspace != null) {
      options = options.withKeyspace(keyspace);
    }
    TlsFiles files = tls.files();
    if (files != null) {
      options = options.withTls(files.ca(), files.cert(), files.key());
    } else if (pd.stream().anyMatch(endpoint -> endpoint.startsWith("https://"))) {
      throw usageError("an https:// endpoint needs --cacert, --cert and --key");
    }
    PdEndpoints.requireReachable(pd);
    return Rutile.connect(String.join(",", pd), options);
  }

  /**
   * Returns the RawKV reader with {@code --raw}; otherwise a snapshot at {@code timestamp}, or the
   * latest snapshot if {@code timestamp} is null.
   */
  final KeyReader reader(Rutile db, @Nullable Long timestamp) {
    rejectTimestampWithRaw(timestamp);
    if (raw) {
      return db.raw();
    }
    return timestamp == null ? db.snapshot() : db.snapshot(timestamp);
  }

  final void rejectTimestampWithRaw(@Nullable Long timestamp) {
    if (raw && timestamp != null) {
      throw usageError("--at cannot be used with --raw: raw keys have no history");
    }
  }

  final Progress progress(String verb) {
    return new Progress(verb, Clock.system(), this::printErr);
  }

  final Bulk bulk(Rutile db, Progress progress, @Nullable Path checkpoint) {
    Bulk bulk = (raw ? Bulk.ofRaw(db) : Bulk.of(db)).withProgress(progress);
    return checkpoint == null ? bulk : bulk.withCheckpoint(checkpoint);
  }

  /**
   * Returns the range of keys with this prefix. A tuple prefix matches whole elements only: {@code
   * ("a")} does not match {@code ("a\x00b")}.
   */
  final Range prefixRange(String argument) {
    Bytes prefix = decode(argument);
    return input == Encoding.TUPLE && argument.startsWith("(") && !prefix.isEmpty()
        ? Range.of(prefix, prefix.concat(Bytes.fromHex("ff")))
        : Range.prefix(prefix);
  }

  final Bytes decode(String argument) {
    // The JVM has put this character in place of any bytes that were not UTF-8.
    if (argument.indexOf('\uFFFD') >= 0) {
      throw usageError("an argument is not valid UTF-8; pass it with --input hex or escaped");
    }
    try {
      return switch (input) {
        case TEXT -> Bytes.of(argument);
        case ESCAPED -> Bytes.of(KeyText.unescape(argument));
        case HEX -> Bytes.of(KeyText.ofHex(argument));
        case TUPLE -> TupleText.parse(argument);
      };
    } catch (RutileException e) {
      throw usageError(String.valueOf(e.getMessage()));
    }
  }

  final Bytes decodeKey(String argument) {
    Bytes key = decode(argument);
    if (key.isEmpty()) {
      throw usageError("the key must not be empty");
    }
    return key;
  }

  final long requirePositive(String flag, long value) {
    if (value <= 0) {
      throw usageError(flag + " must be positive, got " + value);
    }
    return value;
  }

  final boolean isTupleInput() {
    return input == Encoding.TUPLE;
  }

  final boolean hasKeyspace() {
    return keyspace != null;
  }

  final Streams streams() {
    return parent.streams;
  }

  final void printErr(String message) {
    spec.commandLine().getErr().println(message);
    spec.commandLine().getErr().flush();
  }

  final ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
