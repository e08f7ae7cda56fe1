package io.rutile.client.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.client.internal.route.RequestException;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A store forwards TSO errors as text. Tests that the client recognizes that text as an outage. */
@Timeout(60)
class TimestampOutageTest {
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final ScheduledThreadPoolExecutor timer = new NoBackoff();
  private FakePd pd;
  private TimestampBatcher timestamps;

  @BeforeEach
  void connect() throws IOException {
    pd = new FakePd(3);
    timestamps = new TimestampBatcher(new LeaderTracker(channels, pd.endpoints()), timer);
    timestamps.get(1).join();
  }

  @AfterEach
  void close() {
    timestamps.close();
    timer.shutdownNow();
    channels.close();
    pd.close();
  }

  @Test
  void missingLeaderIsRecognizedAsOutage() {
    pd.hideLeader(true);
    pd.transferLeader(1);
    assertOutage();
  }

  @Test
  void unreachableLeaderIsRecognizedAsOutage() {
    pd.stopLeader();
    assertOutage();
  }

  private void assertOutage() {
    assertThatThrownBy(() -> timestamps.get(1).join())
        .cause()
        .isInstanceOf(PdException.class)
        .satisfies(error ->
            assertThat(RequestException.fromStoreError(String.valueOf(error.getMessage())).kind())
                .as(error.getMessage())
                .isEqualTo(RequestException.Kind.TIMEOUT));
  }

  /** Runs every retry at once. */
  private static final class NoBackoff extends ScheduledThreadPoolExecutor {
    NoBackoff() {
      super(1);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable retry, long delay, TimeUnit unit) {
      return super.schedule(retry, 0, unit);
    }
  }
}
