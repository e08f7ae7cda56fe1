package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupCoordinator;
import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.BackupSpec;
import io.rutile.backup.coordinator.ClusterClient;
import io.rutile.backup.coordinator.Timestamps;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.KeyspacePrefix;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.io.PrintWriter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile backup}: takes a snapshot backup. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    subcommands = VerifyCommand.class,
    description = {
      "Takes a consistent snapshot backup of a running cluster.",
      "Run the same command again to resume an interrupted backup."
    })
public final class BackupCommand implements Runnable {
  private static final int MEGABYTE = 1 << 20;

  @Spec CommandSpec spec;

  /** Optional only because the {@code verify} subcommand does not take it. */
  @Parameters(
      arity = "0..1",
      paramLabel = "STORAGE",
      description =
          "A directory that all stores and this machine share at the same path, or"
              + " s3://BUCKET/PREFIX?endpoint=URL&access-key=KEY&secret-access-key=KEY,"
              + " gcs://BUCKET/PREFIX?credentials-file=FILE or"
              + " azure://CONTAINER/PREFIX?account-name=NAME&account-key=KEY")
  String storage = "";

  @Mixin Cluster.Flags flags = new Cluster.Flags();

  @Option(names = "--raw", description = "Back up RawKV data instead of transactional data")
  boolean raw;

  @Option(
      names = "--at",
      defaultValue = "",
      paramLabel = "TIME",
      description = "Time of the snapshot: 2026-01-31T12:00:00Z or a TSO timestamp (default: now)")
  String at = "";

  @Option(
      names = "--since",
      defaultValue = "",
      paramLabel = "STORAGE",
      description = "Take an incremental backup of the changes since the backup at this location")
  String since = "";

  @Option(
      names = "--keyspace",
      defaultValue = "",
      paramLabel = "NAME",
      description = "Back up only this keyspace of API V2; --start and --end are then keys in it")
  String keyspace = "";

  @Option(
      names = "--start",
      defaultValue = "",
      paramLabel = "HEX",
      description = "Start key, inclusive")
  String start = "";

  @Option(
      names = "--end",
      defaultValue = "",
      paramLabel = "HEX",
      description = "End key, exclusive")
  String end = "";

  @Option(
      names = "--compression",
      defaultValue = "zstd",
      description = "Compression of the SST files: zstd, lz4 or snappy (default: ${DEFAULT-VALUE})")
  String compression = "";

  @Option(
      names = "--ratelimit",
      defaultValue = "0",
      paramLabel = "MB",
      description = "Maximum write throughput of each store in MB/s; 0 for no limit")
  long rateLimit;

  @Mixin CrypterFlags crypter = new CrypterFlags();

  @Override
  public void run() {
    BackupSpec backup = backupSpec();
    BackupCoordinator.Result result;
    try (Cluster cluster = new Cluster(flags)) {
      ClusterClient client = cluster.client();
      result =
          new BackupCoordinator(client, ProgressBars.newContext())
              .run(keyspace.isEmpty() ? backup : backup.withPrefix(keyspacePrefix(client)));
    }
    PrintWriter out = spec.commandLine().getOut();
    out.println(
        Texts.format(
            "%d keys in %d files, %s, as of %s",
            result.keys(),
            result.files(),
            Texts.bytes(result.bytes()),
            raw ? "now" : Timestamps.format(result.backupTs())));
    if (!raw) {
      out.println("RawKV data is not included; back it up separately, with --raw");
    }
    result.warnings().forEach(warning -> out.println("warning: " + warning));
  }

  private byte[] keyspacePrefix(ClusterClient cluster) {
    if (cluster.apiVersion() != APIVersion.V2) {
      throw new BackupException("--keyspace needs a cluster with storage.api-version = 2");
    }
    int id =
        cluster.keyspaces().stream()
            .filter(meta -> meta.getName().equals(keyspace))
            .findFirst()
            .orElseThrow(() -> new BackupException("keyspace " + keyspace + " does not exist"))
            .getId();
    return raw ? KeyspacePrefix.raw(id) : KeyspacePrefix.txn(id);
  }

  private BackupSpec backupSpec() {
    if (storage.isEmpty()) {
      throw new BackupException("missing destination; usage: rutile backup STORAGE");
    }
    long bytesPerSecond = (long) Math.clamp(rateLimit, -1, Integer.MAX_VALUE) * MEGABYTE;
    return new BackupSpec(
        StorageUrl.parse(storage, System.getenv()),
        new KeyRange(parseHexKey("--start", start), parseHexKey("--end", end)),
        raw,
        at.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Timestamps.parse(at)),
        since.isEmpty() ? Optional.empty() : Optional.of(StorageUrl.parse(since, System.getenv())),
        new BackupSpec.FileOptions(compression(), crypter.cipher(), bytesPerSecond));
  }

  private CompressionType compression() {
    return switch (compression.toLowerCase(Locale.ROOT)) {
      case "zstd" -> CompressionType.ZSTD;
      case "lz4" -> CompressionType.LZ4;
      case "snappy" -> CompressionType.SNAPPY;
      default -> throw new BackupException("--compression must be zstd, lz4 or snappy");
    };
  }

  private static byte[] parseHexKey(String flag, String hex) {
    try {
      return HexFormat.of().parseHex(hex);
    } catch (IllegalArgumentException e) {
      throw new BackupException(flag + " must be a key in hexadecimal: " + hex);
    }
  }
}
