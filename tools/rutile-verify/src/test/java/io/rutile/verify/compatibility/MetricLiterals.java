package io.rutile.verify.compatibility;

import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.StringEntry;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Collects the metric names in the servers' code, including metrics that are exported only after
 * some event.
 */
final class MetricLiterals {
  private static final Pattern METRIC =
      Pattern.compile("(?:tikv|pd|rutile|etcd|grpc|process|raft_engine)(?:_[a-z0-9]+)+");

  /** A class of each module that exports metrics. */
  private static final List<String> MODULES =
      List.of(
          "io.rutile.base.metric.ProcessMetrics",
          "io.rutile.pd.PdServer",
          "io.rutile.backup.service.BackupMetrics",
          "io.rutile.cdc.ChangeFeeds",
          "io.rutile.importer.service.ImportMetrics",
          "io.rutile.server.config.TikvConfig",
          "io.rutile.store.settings.StoreMetrics",
          "io.rutile.txn.storage.TxnStorage");

  private MetricLiterals() {}

  static Set<String> all() throws Exception {
    Set<String> names = new TreeSet<>();
    for (String module : MODULES) {
      Class<?> member = Class.forName(module, false, MetricLiterals.class.getClassLoader());
      for (byte[] file : ClassFiles.ofModuleWith(member).values()) {
        for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
          if (entry instanceof StringEntry text && METRIC.matcher(text.stringValue()).matches()) {
            names.add(text.stringValue());
          }
        }
      }
    }
    return names;
  }
}
