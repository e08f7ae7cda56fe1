package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PdConnectorTest {
  @Test
  @Timeout(60)
  void logsAndRetriesWhilePdIsUnavailable() throws Exception {
    BlockingQueue<String> log = new LinkedBlockingQueue<>();
    try (OneMemberPd pd = new OneMemberPd(77);
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      pd.unavailable = true;
      CompletableFuture<PdClient> connecting =
          CompletableFuture.supplyAsync(() ->
              PdConnector.connect(
                  channels,
                  List.of(pd.endpoint()),
                  Clock.system(),
                  Duration.ofMillis(1),
                  log::add));
      for (int i = 0; i < 2; i++) {
        assertThat(log.take())
            .startsWith("PD at [" + pd.endpoint() + "] is not reachable yet, retrying: ");
      }
      assertThat(connecting).isNotDone();
      pd.unavailable = false;
      try (PdClient client = connecting.join()) {
        assertThat(client.clusterId()).isEqualTo(77);
      }
    }
  }
}
