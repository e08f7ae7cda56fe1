package io.rutile.rpc.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class TlsHandshakesTest {
  private final Queue<Runnable> steps = new ArrayDeque<>();
  private final Channel listener = new EmbeddedChannel();

  @Test
  void aPortAcceptsOnlyWhileFewStepsArePending() {
    TlsHandshakes handshakes = new TlsHandshakes(steps::add, 2);
    handshakes.submit(() -> {}, listener);
    assertThat(isAccepting()).isTrue();

    handshakes.submit(() -> {}, listener);
    handshakes.submit(() -> {}, listener);
    assertThat(steps).as("accepted connections are never refused").hasSize(3);
    steps.remove().run();
    assertThat(isAccepting()).isFalse();

    steps.remove().run();
    assertThat(isAccepting()).isTrue();
  }

  @Test
  void aFailedStepDoesNotBlockThePort() {
    TlsHandshakes handshakes = new TlsHandshakes(steps::add, 1);
    handshakes.submit(
        () -> {
          throw new IllegalStateException("bad certificate");
        },
        listener);
    assertThat(isAccepting()).isFalse();

    assertThatThrownBy(steps.remove()::run).hasMessage("bad certificate");
    assertThat(isAccepting()).isTrue();
  }

  private boolean isAccepting() {
    return listener.config().isAutoRead();
  }
}
