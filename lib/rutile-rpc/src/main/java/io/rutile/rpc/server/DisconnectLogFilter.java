package io.rutile.rpc.server;

import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Suppresses the stack trace that gRPC logs for each stream of a client that disconnects during a
 * response, which is not a server error. Thread-safe.
 */
final class DisconnectLogFilter implements Filter {
  /** A strong reference: an unreferenced logger is garbage-collected, along with its filter. */
  private static final Logger GRPC_LOGGER = Logger.getLogger("io.grpc.netty.NettyServerHandler");

  private final @Nullable Filter next;

  /**
   * @param next the filter for all other records, or null to let them pass
   */
  private DisconnectLogFilter(@Nullable Filter next) {
    this.next = next;
  }

  /** Installs the filter on gRPC's logger. Idempotent. */
  static synchronized void install() {
    Filter existing = GRPC_LOGGER.getFilter();
    if (!(existing instanceof DisconnectLogFilter)) {
      GRPC_LOGGER.setFilter(new DisconnectLogFilter(existing));
    }
  }

  @Override
  public boolean isLoggable(LogRecord event) {
    boolean disconnected =
        event.getThrown() instanceof Http2Exception.StreamException failure
            && (failure.error() == Http2Error.STREAM_CLOSED
                || failure.error() == Http2Error.CANCEL);
    return !disconnected && (next == null || next.isLoggable(event));
  }
}
