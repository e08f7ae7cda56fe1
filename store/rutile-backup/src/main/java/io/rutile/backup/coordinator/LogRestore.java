package io.rutile.backup.coordinator;

import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.internal.route.RegionWalk;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.Error;
import io.rutile.proto.importsstpb.KVMeta;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.keymode.KeyMode;
import java.util.List;
import java.util.Optional;

/**
 * Applies a log backup to the key range of a restored backup. The default CF's values are applied
 * first, so that a commit record never exists without its value. Applying a file is idempotent.
 * Immutable.
 */
final class LogRestore {
  /** TiKV logs the raw keys of API V2 too. Rutile does not, so the log has only some of them. */
  private static final List<KeyRange> WITHOUT_RAW_KEYS =
      List.of(
          new KeyRange(Bytes.EMPTY, new byte[] {KeyMode.RAW_PREFIX}),
          new KeyRange(new byte[] {KeyMode.RAW_PREFIX + 1}, Bytes.EMPTY));

  private final ClusterClient cluster;
  private final CoordinatorContext context;
  private final LogPlan plan;

  LogRestore(ClusterClient cluster, CoordinatorContext context, LogPlan plan) {
    this.cluster = cluster;
    this.context = context;
    this.plan = plan;
  }

  void run(int concurrency) {
    LogArchive.Window files = plan.files();
    context.forEach(
        "log values", files.values(), concurrency, file -> apply(file, files.valuesFromTs()));
    context.forEach(
        "log commits", files.commits(), concurrency, file -> apply(file, plan.backupTs() + 1));
  }

  private void apply(LogFile file, long fromTs) {
    KeyRange span = LogPlan.span(file).intersection(plan.span());
    List<KeyRange> transactional =
        cluster.apiVersion() == APIVersion.V2 ? WITHOUT_RAW_KEYS : List.of(KeyRange.ALL);
    for (KeyRange keys : transactional) {
      if (keys.overlaps(span)) {
        apply(file, fromTs, keys.intersection(span));
      }
    }
  }

  private void apply(LogFile file, long fromTs, KeyRange span) {
    context
        .regionWalk(cluster)
        .run(
            KeyFormat.TXN.encode(span.start()),
            KeyFormat.TXN.encode(span.end()),
            slice -> apply(file, fromTs, slice))
        .ifPresent(reason -> {
          throw StoreErrors.failed("log restore", reason);
        });
  }

  private Optional<String> apply(LogFile file, long fromTs, RegionWalk.Slice slice) {
    KVMeta.Builder meta =
        file.toMeta()
            .setStartTs(fromTs)
            .setRestoreTs(plan.restoreTs())
            .setStartKey(slice.start())
            .setEndKey(slice.end());
    Error error =
        cluster.apply(
            ApplyRequest.newBuilder()
                .setContext(slice.context())
                .setStorageBackend(plan.source().storage())
                .setCipherInfo(plan.source().cipher())
                .addRewriteRules(RewriteRule.getDefaultInstance())
                .addMetas(meta)
                .build());
    if (error.hasStoreError()) {
      return Optional.of(error.getStoreError().getMessage());
    }
    if (StoreErrors.isPermanent(error.getMessage())) {
      throw StoreErrors.failed("log restore", error.getMessage());
    }
    return Optional.of(error.getMessage()).filter(message -> !message.isEmpty());
  }
}
