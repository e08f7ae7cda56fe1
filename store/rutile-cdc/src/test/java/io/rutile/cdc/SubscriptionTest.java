package io.rutile.cdc;

import static io.rutile.cdc.CdcFixture.REGION;
import static io.rutile.cdc.CdcFixture.prewrite;
import static io.rutile.cdc.CdcFixture.request;
import static io.rutile.cdc.CdcFixture.unlock;
import static io.rutile.proto.cdcpb.Event.LogType.COMMIT;
import static io.rutile.proto.cdcpb.Event.LogType.COMMITTED;
import static io.rutile.proto.cdcpb.Event.LogType.INITIALIZED;
import static io.rutile.proto.cdcpb.Event.LogType.PREWRITE;
import static io.rutile.proto.cdcpb.Event.LogType.ROLLBACK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.rutile.base.codec.TimeStamp;
import io.rutile.cdc.CdcFixture.Client;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.cdcpb.ResolvedTs;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which rows a subscription sends, and in which order. */
class SubscriptionTest {
  private final CdcFixture cdc = new CdcFixture(64 << 10);

  @Test
  void anEntryInTheSnapshotIsNotSentAgainWhenItIsObservedLate() {
    AppliedBatch inSnapshot = cdc.write(prewrite("a", 1, 5, 0), false);
    Client client = cdc.subscribe(1);
    cdc.feeds.onApplied(List.of(inSnapshot));
    cdc.apply(prewrite("b", 1, 6, 0), false);

    assertThat(client.read().rows(PREWRITE)).extracting(Row::getStartTs).containsExactly(5L, 6L);
  }

  @Test
  void aSuspendedLeaderEndsItsSubscriptionsWithNotLeader() {
    Client client = cdc.subscribe(1).read();
    cdc.feeds.onLeaderSuspended(REGION);
    cdc.feeds.onLeaderSuspended(REGION);

    assertThat(client.read().errors).singleElement().matches(Error::hasNotLeader);
  }

  @Test
  void theStatusShowsUnreadRowsAndTheResolvedTs() {
    Client client = cdc.subscribe(1).read();
    cdc.apply(prewrite("a", 100, 5, 0), false);
    cdc.feeds.onResolved(REGION, TimeStamp.compose(9_000, 0));

    FeedStatus status = cdc.feeds.status().getFirst();
    assertThat(status)
        .isEqualTo(new FeedStatus(1, 1, 0, 9_000, REGION.getId(), status.bufferedBytes()));
    assertThat(status.bufferedBytes()).isGreaterThan(100);
    client.read();
    assertThat(cdc.feeds.status().getFirst().bufferedBytes()).isZero();
  }

  @Test
  void aCommitDuringTheScanFollowsItsPrewrite() {
    for (int i = 0; i < 100; i++) {
      cdc.apply(prewrite("k" + i, 1000, 5, 0), false);
    }
    Client client = cdc.subscribe(1);
    cdc.apply(unlock("k99", 6, new Write(WriteType.PUT, 5, null)), false);
    cdc.feeds.onResolved(REGION, 4);

    assertThat(client.read().types()).hasSize(102).endsWith(PREWRITE, COMMIT, INITIALIZED);
    assertThat(client.resolved).as("no resolved ts before INITIALIZED").isEmpty();
  }

  @Test
  void duplicateKeyInACommitIsSentOnce() {
    Client client = cdc.subscribe(1);
    cdc.apply(prewrite("k", 1, 5, 0), false);
    List<Modify> twice = new ArrayList<>(unlock("k", 6, new Write(WriteType.PUT, 5, new byte[1])));
    twice.addAll(unlock("k", 6, new Write(WriteType.PUT, 5, new byte[1])));
    cdc.apply(twice, false);

    assertThat(client.read().types()).containsExactly(INITIALIZED, PREWRITE, COMMIT);
  }

  @Test
  void duplicateKeyInAOnePhaseCommitSendsOnlyTheLastValue() {
    Client client = cdc.subscribe(1);
    List<Modify> twice = new ArrayList<>(unlock("k", 6, new Write(WriteType.PUT, 5, new byte[1])));
    twice.addAll(unlock("k", 6, new Write(WriteType.PUT, 5, new byte[2])));
    cdc.apply(twice, true);

    assertThat(client.read().rows(COMMITTED))
        .extracting(row -> row.getValue().size())
        .containsExactly(2);
  }

  @Test
  void aRollbackThatOverlapsACommitIsSent() {
    Client client = cdc.subscribe(30);
    cdc.apply(prewrite("k", 1, 20, 0), false);
    long restored = 1 << 16;
    Write fenced =
        new Write(WriteType.PUT, 10, new byte[1], true, 0L, LastChange.UNKNOWN, restored);
    cdc.apply(unlock("k", 20, fenced), false);

    assertThat(client.read().rows)
        .extracting(Row::getType, Row::getStartTs)
        .containsExactly(tuple(INITIALIZED, 0L), tuple(PREWRITE, 20L), tuple(ROLLBACK, 20L));
  }

  @Test
  void aHeartbeatDoesNotResendALongValue() {
    Client client = cdc.subscribe(1);
    List<Modify> valueAndLock = prewrite("k", 300, 5, 0);
    cdc.apply(valueAndLock, false);
    cdc.apply(List.of(valueAndLock.getLast()), false);

    assertThat(client.read().rows(PREWRITE))
        .extracting(r -> r.getValue().size())
        .containsExactly(300);
  }

  /** TiCDC exits on a COMMITTED row at or below its checkpoint. */
  @Test
  void aOnePhaseCommitAtTheCheckpointIsNotSent() {
    Client client = cdc.subscribe(10);
    cdc.put("a", 1, 10);
    cdc.put("b", 1, 11);

    assertThat(client.read().rows(COMMITTED)).extracting(Row::getCommitTs).containsExactly(11L);
  }

  @Test
  void writesOfTiCdcAndOfRestoresAreFiltered() {
    long[] sources = {1, 1 << 8, 1 << 16, 0};
    for (long source : sources) {
      cdc.apply(prewrite("scanned" + source, 1, 7, source), false);
    }
    Client client = cdc.connect();
    client.connection.request(request(1, 1).setFilterLoop(true).build());
    for (long source : sources) {
      cdc.apply(prewrite("live" + source, 1, 7, source), false);
    }

    assertThat(client.read().rows(PREWRITE))
        .extracting(row -> row.getKey().toStringUtf8())
        .containsExactly("scanned0", "live0");
  }

  @Test
  void resolvedTsIsCoalescedButNeverOvertakesARow() {
    Client client = cdc.subscribe(1).read();
    for (int timestamp = 1; timestamp <= 100; timestamp++) {
      cdc.feeds.onResolved(REGION, timestamp);
      cdc.advance(Duration.ofMillis(20));
    }
    cdc.put("k", 1, 101);
    cdc.feeds.onResolved(REGION, 101);

    assertThat(client.read().resolved).extracting(ResolvedTs::getTs).containsExactly(100L, 101L);
  }

  @Test
  void regionsWithTheSameResolvedTsShareAMessage() {
    Client client = cdc.connect();
    for (long regionId = 1; regionId <= 3; regionId++) {
      client.connection.request(request(9, 1).setRegionId(regionId).build());
    }
    client.read();
    for (long regionId = 1; regionId <= 3; regionId++) {
      cdc.feeds.onResolved(Region.newBuilder().setId(regionId).build(), regionId == 3 ? 8 : 7);
    }

    assertThat(client.read().resolved)
        .extracting(ResolvedTs::getRequestId, ResolvedTs::getRegionsList)
        .containsExactly(tuple(9L, List.of(1L, 2L)), tuple(9L, List.of(3L)));
  }

  @Test
  void aCheckpointBelowTheSafePointIsRejectedPermanently() {
    cdc.put("k", 1, 8);
    cdc.safePoint = 10;

    for (int attempt = 0; attempt < 2; attempt++) {
      Client client = cdc.subscribe(9).read();
      assertThat(client.rows).isEmpty();
      assertThat(client.errors.getFirst().getCompatibility().getRequiredVersion())
          .contains("checkpoint ts 9 is earlier than GC safe point 10");
    }
    assertThat(cdc.subscribe(10).read().types()).containsExactly(INITIALIZED);
    assertThat(cdc.subscribe(0).read().types()).containsExactly(COMMITTED, INITIALIZED);
  }

  @Test
  void scanFailsIfTheSafePointPassesItsCheckpoint() {
    for (int version = 1; version <= 100; version++) {
      cdc.put("k", 1000, 2L * version);
    }
    Client client = cdc.subscribe(1);
    assertThat(client.readOne()).isTrue();
    cdc.safePoint = 150;

    assertThat(client.read().types()).doesNotContain(INITIALIZED);
    assertThat(client.errors).singleElement().matches(Error::hasCompatibility);
  }

  @Test
  void initializationWaitsForTheSafePoint() {
    cdc.pdIsDown = true;
    Client client = cdc.subscribe(1).read();
    assertThat(client.rows).isEmpty();

    cdc.pdIsDown = false;
    cdc.advance(Duration.ofSeconds(1));
    assertThat(client.read().types()).containsExactly(INITIALIZED);
  }

  @Test
  void resolvedTsIsNotSentIfTheSafePointPassesPendingChanges() {
    Client client = cdc.subscribe(1).read();
    for (int version = 1; version <= 20; version++) {
      cdc.put("k", 1000, 2L * version);
    }
    cdc.feeds.onResolved(REGION, 40);
    cdc.advance(Duration.ofSeconds(1));
    cdc.safePoint = 40;

    assertThat(client.read().resolved).isEmpty();
    assertThat(client.errors).singleElement().matches(Error::hasCongested);
  }

  @Test
  void watchIsRejectedOnApiV1Ttl() {
    CdcFixture.Client client =
        new CdcFixture(1 << 20, 0, APIVersion.V1TTL).connect(Connection.Kind.WATCH);
    client.connection.request(CdcFixture.request(1, 0).build());
    assertThat(client.read().errors).containsExactly(CdcErrors.noTransactions());
  }

  @Test
  void theRawKvResolvedTsCoversOnlyRawKeys() {
    CdcFixture v2 = new CdcFixture(1 << 20);
    long regionId = CdcFixture.REGION.getId();
    CdcFixture.Client client = v2.connect();
    client.connection.request(
        CdcFixture.request(1, 0).setKvApi(ChangeDataRequest.KvAPI.RawKV).build());
    client.read();
    v2.feeds.onResolved(CdcFixture.REGION, 30);
    assertThat(v2.feeds.rawResolvedTs(regionId, CdcFixture.key("raw"))).isEqualTo(30);
    assertThat(v2.feeds.rawResolvedTs(regionId, CdcFixture.key("x"))).isZero();
    assertThat(v2.feeds.watchResolvedTs(regionId, CdcFixture.key("raw"))).isZero();
  }
}
