package io.rutile.cdc;

import static io.rutile.cdc.CdcFixture.REGION;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.cdc.CdcFixture.Client;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.ResolvedTs;
import io.rutile.proto.cdcpb.TxnStatus;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two watches on one stream, for [a, b) and [b, c), and a changefeed on the same region. */
class WatchRoundsTest {
  private final CdcFixture cdc = new CdcFixture(1 << 20);
  private final Client changefeed = cdc.subscribe(0);
  private final Client watches = cdc.connect(Connection.Kind.WATCH);

  @BeforeEach
  void subscribe() {
    cdc.onDemandTs = 5;
    watch(1, "a", "b");
    watch(2, "b", "c");
    assertThat(watches.read().resolved).hasSize(2);
    watches.resolved.clear();
    watches.rows.clear();
    cdc.rounds = 0;
  }

  private void watch(long requestId, String start, String end) {
    watches.connection.request(
        CdcFixture.request(requestId, 0)
            .setStartKey(ByteString.copyFrom(CdcFixture.key(start)))
            .setEndKey(ByteString.copyFrom(CdcFixture.key(end)))
            .build());
  }

  private static ResolvedTs resolved(long requestId, long timestamp) {
    return ResolvedTs.newBuilder()
        .addRegions(REGION.getId())
        .setRequestId(requestId)
        .setTs(timestamp)
        .build();
  }

  @Test
  void onlyTheWatchWithACommitGetsAnEarlyResolvedTs() {
    cdc.onDemandTs = 25;
    cdc.put("b1", 3, 10);
    cdc.put("b1", 3, 20);
    assertThat(watches.read().resolved).containsExactly(resolved(2, 25));
    assertThat(watches.rows(LogType.COMMITTED))
        .hasSize(2)
        .allMatch(row -> row.getOldValue().isEmpty());
    assertThat(changefeed.read().resolved).isEmpty();
    assertThat(changefeed.rows(LogType.COMMITTED).getLast().getOldValue()).hasSize(3);
    cdc.advance(Duration.ofMinutes(1));
    assertThat(cdc.rounds).isOne();
  }

  @Test
  void idleWatchesAndChangefeedsCauseNoRounds() {
    cdc.put("z", 3, 10);
    cdc.feeds.onResolved(REGION, 30);
    cdc.advance(Duration.ofMinutes(1));
    assertThat(watches.read().resolved).containsExactly(resolved(1, 30), resolved(2, 30));
    assertThat(cdc.rounds).isZero();
  }

  @Test
  void clientCanRequestAResolvedTsForACommitInAnotherRegion() {
    cdc.onDemandTs = 40;
    ChangeDataRequest.Builder request = ChangeDataRequest.newBuilder().setRequestId(1);
    request.getNotifyTxnStatusBuilder().addTxnStatus(TxnStatus.newBuilder().setCommitTs(33));
    watches.connection.request(request.build());
    assertThat(watches.read().resolved).containsExactly(resolved(1, 40));
    assertThat(watches.errors).isEmpty();
  }

  @Test
  void roundsStopWhileALockBlocksAWatchAndResumeWhenItIsRolledBack() {
    cdc.apply(CdcFixture.prewrite("a1", 3, 5, 0), false);
    cdc.put("a2", 3, 10);
    cdc.advance(Duration.ofMinutes(1));
    assertThat(cdc.rounds).isEqualTo(WatchRounds.MAX_ATTEMPTS);

    cdc.onDemandTs = 50;
    cdc.apply(CdcFixture.unlock("a1", 5, new Write(WriteType.ROLLBACK, 5, null)), false);
    assertThat(watches.read().resolved).containsExactly(resolved(1, 50));
  }

  @Test
  void aRoundThatHangsDoesNotBlockTheNext() {
    cdc.roundsHang = true;
    cdc.put("a1", 3, 10);
    cdc.advance(Duration.ofMillis(100));
    cdc.roundsHang = false;
    cdc.onDemandTs = 15;
    cdc.advance(Duration.ofMillis(200));
    assertThat(watches.read().resolved).containsExactly(resolved(1, 15));
  }

  @Test
  void aLockElsewhereInTheRegionDoesNotHoldUpAnIdleWatch() {
    cdc.onDemandTs = 60;
    cdc.feeds.onResolved(REGION, 5);
    assertThat(watches.read().resolved).containsExactly(resolved(1, 60), resolved(2, 60));
  }
}
