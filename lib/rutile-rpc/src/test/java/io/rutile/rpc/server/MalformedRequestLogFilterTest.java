package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.rutile.base.clock.ManualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;

class MalformedRequestLogFilterTest {
  private final ManualClock clock = new ManualClock(0);
  private final List<String> lines = new ArrayList<>();
  private final MalformedRequestLogFilter filter =
      new MalformedRequestLogFilter(clock, lines::add, null);

  @Test
  void logsOneThrottledLine() {
    for (int i = 0; i < 4; i++) {
      assertThat(filter.isLoggable(malformed())).isFalse();
    }
    assertThat(lines).containsExactly("rejected malformed gRPC request: cut off");
    clock.advanceNanos(MalformedRequestLogFilter.LOG_INTERVAL_NANOS);
    assertThat(filter.isLoggable(malformed())).isFalse();
    assertThat(lines)
        .hasSize(2)
        .last()
        .asString()
        .endsWith("cut off (3 similar messages suppressed)");
  }

  @Test
  void otherFailuresKeepTheirTraces() {
    LogRecord bug = event(new IllegalStateException("a bug"));
    assertThat(filter.isLoggable(bug)).isTrue();
    assertThat(filter.isLoggable(event(Status.INTERNAL.asRuntimeException()))).isTrue();
    assertThat(lines).isEmpty();
    assertThat(new MalformedRequestLogFilter(clock, lines::add, event -> false).isLoggable(bug))
        .isFalse();
  }

  private static LogRecord malformed() {
    return event(
        Status.INTERNAL
            .withCause(new InvalidProtocolBufferException("cut off"))
            .asRuntimeException());
  }

  private static LogRecord event(Throwable thrown) {
    LogRecord event = new LogRecord(Level.SEVERE, "Exception while executing runnable");
    event.setThrown(thrown);
    return event;
  }
}
