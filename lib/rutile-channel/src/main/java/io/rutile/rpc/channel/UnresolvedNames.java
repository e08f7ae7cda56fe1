package io.rutile.rpc.channel;

import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Suppresses gRPC's log messages about failed DNS lookups on Rutile's channels, which would print a
 * stack trace at every retry. The failed call reports the host name instead. An application's own
 * channels are not affected.
 */
final class UnresolvedNames {
  /** A strong reference: if the logger were garbage collected, its filter would be lost. */
  private static final Logger CHANNEL_LOGGER =
      Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  /** The target of all our channels, which gRPC's log lines name. */
  static final String TARGET = "dns:///rutile";

  private UnresolvedNames() {}

  static void silence() {
    @Nullable Filter previousFilter = CHANNEL_LOGGER.getFilter();
    CHANNEL_LOGGER.setFilter(event ->
        !isRutileLookupFailure(event)
            && (previousFilter == null || previousFilter.isLoggable(event)));
  }

  private static boolean isRutileLookupFailure(LogRecord event) {
    Object[] parameters = event.getParameters();
    return String.valueOf(event.getMessage()).contains("Failed to resolve name")
        && parameters != null
        && String.valueOf(parameters[0]).contains(TARGET);
  }
}
