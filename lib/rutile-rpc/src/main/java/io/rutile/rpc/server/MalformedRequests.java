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
 * One line, and that not often, for requests that are no messages, in place of the stack trace that
 * gRPC writes for each of them: whoever can connect could fill the disk with those. The call itself
 * ends with a status, and the connection goes on; both are gRPC's work.
 *
 * <p>gRPC parses a request before any interceptor sees it, so its log is the only place to meet the
 * failure. Safe for use by any thread.
 */
final class MalformedRequests implements Filter {
  /** At least this long between two lines. */
  static final long QUIET_NANOS = 10_000_000_000L;

  /** Where gRPC writes what handlers throw; kept, since loggers that nobody holds are forgotten. */
  private static final Logger GRPC = Logger.getLogger("io.grpc.internal.SerializingExecutor");

  private final Clock clock;
  private final Consumer<String> line;
  private final @Nullable Filter next;
  private boolean begun;
  private long lastNanos;
  private long untold;

  /**
   * @param next the filter for all other records, null when they all pass
   */
  MalformedRequests(Clock clock, Consumer<String> line, @Nullable Filter next) {
    this.clock = clock;
    this.line = line;
    this.next = next;
  }

  /** Puts one before gRPC's log in this process; a second call does nothing. */
  static synchronized void install() {
    Filter present = GRPC.getFilter();
    if (!(present instanceof MalformedRequests)) {
      org.slf4j.Logger log = LoggerFactory.getLogger(MalformedRequests.class);
      GRPC.setFilter(new MalformedRequests(Clock.system(), log::warn, present));
    }
  }

  @Override
  public boolean isLoggable(LogRecord event) {
    if (event.getThrown() instanceof StatusRuntimeException failure
        && failure.getCause() instanceof InvalidProtocolBufferException reason) {
      tell(reason);
      return false;
    }
    return next == null || next.isLoggable(event);
  }

  private synchronized void tell(InvalidProtocolBufferException reason) {
    long now = clock.monotonicNanos();
    if (begun && now - lastNanos < QUIET_NANOS) {
      untold++;
      return;
    }
    String others = untold == 0 ? "" : " (" + untold + " similar messages suppressed)";
    line.accept("rejected malformed gRPC request: " + reason.getMessage() + others);
    begun = true;
    lastNanos = now;
    untold = 0;
  }
}
