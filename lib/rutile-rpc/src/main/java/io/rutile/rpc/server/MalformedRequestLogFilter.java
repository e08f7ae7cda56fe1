package io.rutile.rpc.server;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.StatusRuntimeException;
import io.rutile.base.clock.Clock;
import java.util.function.Consumer;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Replaces the stack trace that gRPC logs for each malformed request with one rate-limited line.
 * Otherwise any client could fill the disk. gRPC still ends the call with a status, and keeps the
 * connection open.
 *
 * <p>gRPC parses a request before any interceptor sees it, so its log is the only place to observe
 * the failure. Thread-safe.
 */
final class MalformedRequestLogFilter implements Filter {
  /** The minimum interval between log lines. */
  static final long LOG_INTERVAL_NANOS = 10_000_000_000L;

  /** Where gRPC logs handlers' exceptions. A strong reference, so it is not garbage-collected. */
  private static final Logger GRPC_LOGGER =
      Logger.getLogger("io.grpc.internal.SerializingExecutor");

  private final Clock clock;
  private final Consumer<String> logger;
  private final @Nullable Filter next;
  private boolean hasLogged;
  private long lastNanos;
  private long suppressed;

  /**
   * @param next the filter for all other records, or null to let them pass
   */
  MalformedRequestLogFilter(Clock clock, Consumer<String> logger, @Nullable Filter next) {
    this.clock = clock;
    this.logger = logger;
    this.next = next;
  }

  /** Installs the filter on gRPC's logger. Idempotent. */
  static synchronized void install() {
    Filter existing = GRPC_LOGGER.getFilter();
    if (!(existing instanceof MalformedRequestLogFilter)) {
      org.slf4j.Logger log = LoggerFactory.getLogger(MalformedRequestLogFilter.class);
      GRPC_LOGGER.setFilter(new MalformedRequestLogFilter(Clock.system(), log::warn, existing));
    }
  }

  @Override
  public boolean isLoggable(LogRecord event) {
    if (event.getThrown() instanceof StatusRuntimeException failure
        && failure.getCause() instanceof InvalidProtocolBufferException reason) {
      logThrottled(reason);
      return false;
    }
    return next == null || next.isLoggable(event);
  }

  private synchronized void logThrottled(InvalidProtocolBufferException reason) {
    long now = clock.monotonicNanos();
    if (hasLogged && now - lastNanos < LOG_INTERVAL_NANOS) {
      suppressed++;
      return;
    }
    String suffix = suppressed == 0 ? "" : " (" + suppressed + " similar messages suppressed)";
    logger.accept("rejected malformed gRPC request: " + reason.getMessage() + suffix);
    hasLogged = true;
    lastNanos = now;
    suppressed = 0;
  }
}
