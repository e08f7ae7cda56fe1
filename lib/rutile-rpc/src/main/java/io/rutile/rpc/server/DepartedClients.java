package io.rutile.rpc.server;

import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the log free of clients that went away in the midst of an answer. gRPC writes a stack trace
 * for each of their streams, though nothing is wrong with this server. Safe for use by any thread.
 */
final class DepartedClients implements Filter {
  /** Kept, since loggers that nobody holds are forgotten. */
  private static final Logger GRPC = Logger.getLogger("io.grpc.netty.NettyServerHandler");

  private final @Nullable Filter next;

  /**
   * @param next the filter for all other records, null when they all pass
   */
  private DepartedClients(@Nullable Filter next) {
    this.next = next;
  }

  /** Puts one before gRPC's log in this process; a second call does nothing. */
  static synchronized void install() {
    Filter present = GRPC.getFilter();
    if (!(present instanceof DepartedClients)) {
      GRPC.setFilter(new DepartedClients(present));
    }
  }

  @Override
  public boolean isLoggable(LogRecord event) {
    boolean departed =
        event.getThrown() instanceof Http2Exception.StreamException failure
            && (failure.error() == Http2Error.STREAM_CLOSED
                || failure.error() == Http2Error.CANCEL);
    return !departed && (next == null || next.isLoggable(event));
  }
}
