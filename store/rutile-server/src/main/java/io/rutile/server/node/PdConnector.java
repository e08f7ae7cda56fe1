package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Connects to PD, retrying indefinitely, since the machines of a cluster start in any order. */
final class PdConnector {
  private static final Duration DENIED_RETRY_DELAY = Duration.ofSeconds(2);

  private PdConnector() {}

  /**
   * Blocks until PD accepts the connection.
   *
   * @param attemptTimeout the length of each attempt; {@code log} gets a line after each failed
   *     attempt
   * @throws PdException for any error except that PD is unavailable or denies permission
   */
  static PdClient connect(
      ChannelPool channels,
      List<String> endpoints,
      Clock clock,
      Duration attemptTimeout,
      Consumer<String> log) {
    while (true) {
      try {
        return GrpcPdClient.connect(channels, endpoints, clock, attemptTimeout);
      } catch (PdException e) {
        // An administrator may be about to admit this store's certificate.
        boolean denied = e.kind() == PdException.Kind.PERMISSION_DENIED;
        if (e.kind() != PdException.Kind.UNAVAILABLE && !denied) {
          throw e;
        }
        log.accept("PD at " + endpoints + " is not reachable yet, retrying: " + e.getMessage());
        if (denied
            && !clock.awaitMonotonic(clock.monotonicNanos() + DENIED_RETRY_DELAY.toNanos())) {
          throw e;
        }
      }
    }
  }
}
