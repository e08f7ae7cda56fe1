package io.rutile.rpc.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class TlsHandshakesTest {
  private final Queue<Runnable> pool = new ArrayDeque<>();
  private final EmbeddedChannel listener = new EmbeddedChannel();
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void aPortAcceptsOnlyWhileFewStepsArePending() {
    TlsHandshakes handshakes = new TlsHandshakes(pool::add, 2);
    startStep(handshakes, runs::incrementAndGet);
    assertThat(isAccepting()).isTrue();

    startStep(handshakes, runs::incrementAndGet);
    startStep(handshakes, runs::incrementAndGet);
    assertThat(pool).as("accepted connections are never refused").hasSize(3);
    pool.remove().run();
    assertThat(isAccepting()).isFalse();

    pool.remove().run();
    assertThat(isAccepting()).isTrue();
    assertThat(runs).hasValue(2);
  }

  @Test
  void aFailedStepDoesNotBlockThePort() {
    startStep(
        new TlsHandshakes(pool::add, 1),
        () -> {
          throw new IllegalStateException("bad certificate");
        });
    assertThat(isAccepting()).isFalse();

    assertThatThrownBy(pool.remove()::run).hasMessage("bad certificate");
    assertThat(isAccepting()).isTrue();
  }

  @Test
  void aStepRunsAtOnceWhenTooMuchArrivesBehindIt() {
    TlsHandshakes.Steps steps = startStep(new TlsHandshakes(pool::add, 1), runs::incrementAndGet);
    steps.onRead(TlsHandshakes.MAX_BUFFERED_BYTES);
    assertThat(runs).hasValue(0);

    steps.onRead(1);
    assertThat(runs).hasValue(1);
    assertThat(isAccepting()).isTrue();

    pool.remove().run();
    assertThat(runs).as("the pool does not repeat it").hasValue(1);
  }

  private TlsHandshakes.Steps startStep(TlsHandshakes handshakes, Runnable step) {
    TlsHandshakes.Steps steps = handshakes.new Steps(listener);
    steps.execute(step);
    return steps;
  }

  private boolean isAccepting() {
    listener.runPendingTasks();
    return listener.config().isAutoRead();
  }
}
