package io.rutile.cli;

import java.util.logging.Logger;

/**
 * Keeps failed DNS lookups out of gRPC's log. On Kubernetes a pod's name does not resolve while the
 * pod is down, and gRPC would log a stack trace at every retry. The failed call reports the name.
 */
final class UnresolvedNames {
  /** Held here, because a logger without a reference loses its filter. */
  private static final Logger CHANNELS = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  private UnresolvedNames() {}

  static void silence() {
    CHANNELS.setFilter(
        event -> !String.valueOf(event.getMessage()).contains("Failed to resolve name"));
  }
}
