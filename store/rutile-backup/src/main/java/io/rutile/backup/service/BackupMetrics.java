package io.rutile.backup.service;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.backup.File;

/** Metrics of backup responses, under TiKV's names. Thread-safe. */
public final class BackupMetrics {
  private final Histogram sizes;
  private final CompatCounter errors;

  public BackupMetrics(MetricRegistry metrics) {
    this.sizes =
        metrics.histogram(
            "tikv_backup_range_size_bytes",
            "Size of backup SST files in bytes",
            Histogram.exponentialBuckets(32, 2, 25),
            "cf");
    this.errors = metrics.counter("tikv_backup_error_counter", "Number of backup errors", "error");
  }

  void count(BackupResponse response) {
    for (File file : response.getFilesList()) {
      sizes.labels(file.getCf()).observe((double) file.getSize());
    }
    if (response.hasError()) {
      String kind =
          switch (response.getError().getDetailCase()) {
            case CLUSTER_ID_ERROR -> "cluster_mismatch";
            case KV_ERROR -> "key_is_locked";
            case REGION_ERROR -> "region_error";
            case DETAIL_NOT_SET -> "other";
          };
      errors.labels(kind).increment();
    }
  }
}
