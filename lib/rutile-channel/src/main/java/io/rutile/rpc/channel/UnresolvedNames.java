package io.rutile.rpc.channel;

import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the failed DNS lookups of our channels out of gRPC's log, which would get a stack trace at
 * every retry. The failed call reports the name. An application's own channels still log theirs.
 */
final class UnresolvedNames {
  /** Held here, because a logger without a reference loses its filter. */
  private static final Logger CHANNELS = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  /** The target of all our channels, which gRPC's log lines name. */
  static final String TARGET = "dns:///rutile";

  private UnresolvedNames() {}

  static void silence() {
    @Nullable Filter earlier = CHANNELS.getFilter();
    CHANNELS.setFilter(event -> !isOurs(event) && (earlier == null || earlier.isLoggable(event)));
  }

  private static boolean isOurs(LogRecord event) {
    Object[] parameters = event.getParameters();
    return String.valueOf(event.getMessage()).contains("Failed to resolve name")
        && parameters != null
        && String.valueOf(parameters[0]).contains(TARGET);
  }
}
