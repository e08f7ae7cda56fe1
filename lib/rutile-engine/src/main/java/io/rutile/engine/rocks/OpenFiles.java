package io.rutile.engine.rocks;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caps the engine's open files to fit the process limit, which the JVM has already raised as far as
 * it can. An engine that exceeded it would fail in the middle of a compaction.
 */
final class OpenFiles {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFiles.class);

  private static final int RESERVED_DESCRIPTORS = 512;

  private OpenFiles() {}

  /** The configured number, lowered if necessary to fit the process limit. */
  static int clampToProcessLimit(int configured) {
    if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix)) {
      return configured;
    }
    int allowed = clampToProcessLimit(configured, unix.getMaxFileDescriptorCount());
    if (allowed != configured) {
      LOG.atWarn()
          .addKeyValue("max_open_files", allowed)
          .addKeyValue("configured", configured)
          .addKeyValue("limit", unix.getMaxFileDescriptorCount())
          .log("lowered rocksdb.max-open-files to fit the process limit; raise it with ulimit -n");
    }
    return allowed;
  }

  /**
   * Leaves a quarter of the limit for connections, logs and compaction files, or {@link
   * #RESERVED_DESCRIPTORS} if that is more, but at most three quarters. Client connections get an
   * eighth of the limit.
   */
  static int clampToProcessLimit(int configured, long limit) {
    long maxAllowed = Math.max(limit / 4, Math.min(limit / 4 * 3, limit - RESERVED_DESCRIPTORS));
    return configured < 0 || configured > maxAllowed
        ? (int) Math.min(maxAllowed, Integer.MAX_VALUE)
        : configured;
  }
}
