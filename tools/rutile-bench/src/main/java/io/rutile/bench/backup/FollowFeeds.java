package io.rutile.bench.backup;

import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.metapb.Peer;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Subscribes to the change feeds of all regions of a single-store cluster, as TiCDC does, for the
 * given time. Each second it prints a {@code RESULT FollowFeeds} line with the number of changes,
 * their latency since commit, and the resolved ts lag. It must run on the cluster's machine,
 * because it compares timestamps with the local clock.
 *
 * <p>{@code java -cp 'rutile-cli/target/rutile/lib/*' io.rutile.bench.backup.FollowFeeds
 * PD_ENDPOINT SECONDS}
 */
public final class FollowFeeds implements StreamObserver<ChangeDataEvent> {
  private static final long MAX_LATENCY_MILLIS = TimeUnit.HOURS.toMillis(1);
  private static final double PERCENTILE = 99;

  private final Clock clock = Clock.system();
  private Histogram changeLatencyMillis = new Histogram(MAX_LATENCY_MILLIS, 2);
  private Histogram resolvedTsLagMillis = new Histogram(MAX_LATENCY_MILLIS, 2);

  private FollowFeeds() {}

  public static void main(String[] arguments) throws InterruptedException {
    Logging.start(LogConfig.quiet());
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient pd =
            GrpcPdClient.connect(
                channels, List.of(arguments[0]), Clock.system(), Duration.ofMinutes(1))) {
      FollowFeeds follower = new FollowFeeds();
      follower.subscribe(pd, channels);
      for (int i = Integer.parseInt(arguments[1]); i > 0; i--) {
        TimeUnit.SECONDS.sleep(1);
        follower.print();
      }
    }
  }

  private void subscribe(PdClient pd, ChannelPool channels) {
    long now = PdClient.await(pd.tso());
    List<RegionInfo> regions = PdClient.await(pd.scanRegions(new byte[0], new byte[0], 0));
    Peer leader = Objects.requireNonNull(regions.getFirst().leader(), "the region has a leader");
    String address = PdClient.await(pd.getStore(leader.getStoreId())).getAddress();
    StreamObserver<ChangeDataRequest> requests =
        ChangeDataGrpc.newStub(channels.channel(address)).eventFeedV2(this);
    for (RegionInfo region : regions) {
      requests.onNext(
          ChangeDataRequest.newBuilder()
              .setRequestId(1)
              .setRegionId(region.region().getId())
              .setRegionEpoch(region.region().getRegionEpoch())
              .setCheckpointTs(now)
              .build());
    }
  }

  private long millisSince(long timestamp) {
    return Math.clamp(
        clock.wallMillis() - TimeStamp.physicalMillis(timestamp), 0, MAX_LATENCY_MILLIS);
  }

  @Override
  public synchronized void onNext(ChangeDataEvent message) {
    for (Event event : message.getEventsList()) {
      if (event.hasError()) {
        System.out.println("region " + event.getRegionId() + ": " + event.getError());
      }
      for (Row row : event.getEntries().getEntriesList()) {
        if (row.getType() == LogType.COMMIT || row.getType() == LogType.COMMITTED) {
          changeLatencyMillis.recordValue(millisSince(row.getCommitTs()));
        }
      }
    }
    if (message.hasResolvedTs()) {
      resolvedTsLagMillis.recordValue(millisSince(message.getResolvedTs().getTs()));
    }
  }

  private synchronized void print() {
    System.out.printf(
        Locale.ROOT,
        "RESULT FollowFeeds changes=%d p50_ms=%d p99_ms=%d max_ms=%d resolved_ms=%d%n",
        changeLatencyMillis.getTotalCount(),
        changeLatencyMillis.getValueAtPercentile(PERCENTILE / 2),
        changeLatencyMillis.getValueAtPercentile(PERCENTILE),
        changeLatencyMillis.getMaxValue(),
        resolvedTsLagMillis.getMaxValue());
    changeLatencyMillis = new Histogram(MAX_LATENCY_MILLIS, 2);
    resolvedTsLagMillis = new Histogram(MAX_LATENCY_MILLIS, 2);
  }

  @Override
  public void onError(Throwable cause) {
    System.out.println("the change feed ended: " + cause.getMessage());
  }

  @Override
  public void onCompleted() {
    System.out.println("the change feed ended");
  }
}
