package io.rutile.backup.coordinator;

import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.internal.route.RegionWalk;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.Error;
import io.rutile.proto.importsstpb.KVMeta;
import io.rutile.proto.importsstpb.RewriteRule;
import java.util.Optional;

/**
 * Applies a log backup to the key range of a restored backup. The default CF's values are applied
 * first, so that a commit record never exists without its value. Applying a file is idempotent.
 * Immutable.
 */
final class LogRestore {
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
    if (span.isEmpty()) {
      return;
    }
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
