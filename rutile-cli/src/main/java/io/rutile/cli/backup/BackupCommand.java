package io.rutile.cli.backup;

import com.google.protobuf.ByteString;
import io.rutile.backup.coordinator.BackupFolder;
import io.rutile.backup.coordinator.BackupRun;
import io.rutile.backup.coordinator.Moment;
import io.rutile.backup.coordinator.ToolException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.base.text.Texts;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.io.PrintWriter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile backup}. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    subcommands = VerifyCommand.class,
    description = {
      "Backs a cluster up while it serves: all data as of one moment.",
      "The same command again goes on with a backup that was interrupted."
    })
public final class BackupCommand implements Callable<Integer> {
  @Spec @Nullable CommandSpec spec;

  /** Not needed by the command below this one. */
  @Parameters(
      arity = "0..1",
      paramLabel = "STORAGE",
      description =
          "a folder that every store has at the same place, or"
              + " s3://BUCKET/PREFIX?endpoint=URL&access-key=KEY&secret-access-key=KEY")
  String place = "";

  @Mixin Cluster.Flags flags = new Cluster.Flags();

  @Option(names = "--raw", description = "raw pairs instead of transactional ones")
  boolean raw;

  @Option(
      names = "--at",
      defaultValue = "",
      paramLabel = "TIME",
      description = "as of then: 2026-01-31T12:00:00Z or a timestamp of the cluster (default: now)")
  String at = "";

  @Option(
      names = "--since",
      defaultValue = "",
      paramLabel = "STORAGE",
      description = "only what has changed since the backup there")
  String since = "";

  @Option(names = "--start", defaultValue = "", paramLabel = "HEX", description = "first key")
  String start = "";

  @Option(names = "--end", defaultValue = "", paramLabel = "HEX", description = "key behind")
  String end = "";

  @Option(
      names = "--compression",
      defaultValue = "zstd",
      description = "zstd, lz4 or snappy (default: ${DEFAULT-VALUE})")
  String compression = "";

  @Option(
      names = "--ratelimit",
      defaultValue = "0",
      paramLabel = "MB",
      description = "MB a second that each store writes; 0 for no limit")
  long rateLimit;

  @Mixin StorageFlags crypter = new StorageFlags();

  @Override
  public Integer call() {
    if (place.isEmpty()) {
      throw new ToolException("say where the backup is to go: rutile backup STORAGE");
    }
    StorageBackend backend = StorageUrl.parse(place, System.getenv());
    try (ObjectStorage storage = Storages.create(backend);
        Cluster cluster = new Cluster(flags)) {
      BackupFolder folder = new BackupFolder(storage, crypter.cipher());
      BackupRequest request = request(cluster, backend);
      Optional<BackupMeta> before = folder.earlier();
      if (before.isPresent()) {
        BackupMeta known = before.get();
        if (known.getClusterId() != cluster.pd().clusterId()
            || known.getStartVersion() != request.getStartVersion()
            || known.getIsRawKv() != raw) {
          throw new ToolException("another backup was begun there; give this one its own place");
        }
        request = request.toBuilder().setEndVersion(known.getEndVersion()).build();
      }
      BackupMeta done =
          new BackupRun(
                  cluster, folder, request, before.map(BackupMeta::getRangesList).orElse(List.of()))
              .run();
      print(done);
      return 0;
    }
  }

  private BackupRequest request(Cluster cluster, StorageBackend backend) {
    APIVersion version = cluster.apiVersion();
    boolean wholeRawV2 = raw && version == APIVersion.V2 && start.isEmpty() && end.isEmpty();
    return BackupRequest.newBuilder()
        .setClusterId(cluster.pd().clusterId())
        .setStartKey(wholeRawV2 ? ByteString.copyFromUtf8("r") : key(start))
        .setEndKey(wholeRawV2 ? ByteString.copyFromUtf8("s") : key(end))
        .setStartVersion(since.isEmpty() ? 0 : lastVersion())
        .setEndVersion(raw ? 0 : timestamp(cluster))
        .setStorageBackend(backend)
        .setIsRawKv(raw)
        .setCf(raw ? "default" : "")
        .setDstApiVersion(version)
        .setRateLimit(rateLimit << 20)
        .setCompressionType(compression())
        .setCipherInfo(crypter.cipher())
        .build();
  }

  private CompressionType compression() {
    return switch (compression.toLowerCase(Locale.ROOT)) {
      case "zstd" -> CompressionType.ZSTD;
      case "lz4" -> CompressionType.LZ4;
      case "snappy" -> CompressionType.SNAPPY;
      case String other -> throw new ToolException("unknown compression " + other);
    };
  }

  private static ByteString key(String hex) {
    try {
      return ByteString.copyFrom(HexFormat.of().parseHex(hex));
    } catch (IllegalArgumentException e) {
      throw new ToolException("not a key in hexadecimal digits: " + hex);
    }
  }

  private long lastVersion() {
    if (raw) {
      throw new ToolException("raw pairs have no history: --since is for transactional ones");
    }
    try (ObjectStorage last = Storages.open(StorageUrl.parse(since, System.getenv()))) {
      return new BackupFolder(last, crypter.cipher()).read().getEndVersion();
    }
  }

  private long timestamp(Cluster cluster) {
    long now = PdClient.await(cluster.pd().tso());
    if (at.isEmpty()) {
      return now;
    }
    long wanted = Moment.parse(at);
    if (Long.compareUnsigned(wanted, now) > 0) {
      throw new ToolException("--at lies in the future");
    }
    return wanted;
  }

  private void print(BackupMeta done) {
    if (spec == null) {
      return;
    }
    long keys = done.getFilesList().stream().mapToLong(File::getTotalKvs).sum();
    long bytes = done.getFilesList().stream().mapToLong(File::getSize).sum();
    PrintWriter out = spec.commandLine().getOut();
    out.println(
        Texts.format(
            "%d keys in %d files, %.1f MB, as of %s",
            keys,
            done.getFilesCount(),
            bytes / 1048576.0,
            raw ? "now" : Moment.text(done.getEndVersion())));
    out.flush();
  }
}
