package io.rutile.server.node;

import io.rutile.base.release.Build;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs the version, the machine resources and the non-default settings at startup. */
final class StartReport {
  private static final Logger LOG = LoggerFactory.getLogger(StartReport.class);

  private StartReport() {}

  static void log(LiveConfig live) {
    Machine machine = Machine.current();
    LOG.atInfo()
        .addKeyValue("version", Build.VERSION)
        .addKeyValue("compatible_tikv", StoreNode.TIKV_VERSION)
        .addKeyValue("java", Runtime.version())
        .addKeyValue("pid", ProcessHandle.current().pid())
        .addKeyValue("cores", machine.cores())
        .addKeyValue("memory_bytes", machine.memoryBytes())
        .addKeyValue("heap_bytes", machine.heapBytes())
        .log("starting Rutile store");
    LoggingEventBuilder settings = LOG.atInfo();
    for (Map.Entry<String, @Nullable Object> setting : live.nonDefaultValues().entrySet()) {
      settings = settings.addKeyValue(setting.getKey(), setting.getValue());
    }
    settings.log("non-default settings");
  }
}
