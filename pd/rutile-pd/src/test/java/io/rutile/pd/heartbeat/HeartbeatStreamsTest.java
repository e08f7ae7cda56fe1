package io.rutile.pd.heartbeat;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import org.junit.jupiter.api.Test;

class HeartbeatStreamsTest {
  private static final class Sink implements HeartbeatSink {
    private int commandCount;
    private int endCount;

    @Override
    public boolean offer(RegionHeartbeatResponse command) {
      commandCount++;
      return true;
    }

    @Override
    public void end() {
      endCount++;
    }
  }

  @Test
  void closingEndsBoundStreamsAndAnyBoundLater() {
    HeartbeatStreams streams = new HeartbeatStreams(7);
    Sink bound = new Sink();
    Sink unbound = new Sink();
    streams.bind(1, bound);
    streams.bind(2, unbound);
    streams.unbind(unbound);
    streams.keepAlive();
    streams.close();
    assertThat(bound.commandCount).isEqualTo(1);
    assertThat(bound.endCount).isEqualTo(1);
    assertThat(unbound.endCount).isZero();

    Sink late = new Sink();
    streams.bind(1, late);
    assertThat(late.endCount).isEqualTo(1);
    streams.keepAlive();
    assertThat(late.commandCount).isZero();
  }
}
