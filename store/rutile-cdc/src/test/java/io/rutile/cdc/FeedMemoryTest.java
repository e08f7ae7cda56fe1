package io.rutile.cdc;

import static io.rutile.cdc.CdcFixture.REGION;
import static io.rutile.cdc.CdcFixture.request;
import static io.rutile.proto.cdcpb.Event.LogType.COMMITTED;
import static io.rutile.proto.cdcpb.Event.LogType.INITIALIZED;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cdc.CdcFixture.Client;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.raw.RawEntries;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests large data and slow clients against a small memory quota. */
class FeedMemoryTest {
  private static final int QUOTA = 64 << 10;

  private final CdcFixture cdc = new CdcFixture(QUOTA);

  @AfterEach
  void nothingLeaks() {
    cdc.feeds.close();
    cdc.advance(Duration.ofSeconds(1));
    assertThat(cdc.feeds.memoryBytes()).isZero();
    assertThat(cdc.feeds.isEmpty()).isTrue();
  }

  private void writeHistory(int versions) {
    for (int version = 1; version <= versions; version++) {
      cdc.put("k", 1000 + version, 2L * version);
    }
  }

  @Test
  void theHistoryOfOneKeyIsStreamedInOrderWithOldValues() {
    writeHistory(500);
    Client client = cdc.subscribe(2).read();

    List<Row> rows = client.rows(COMMITTED);
    assertThat(rows).hasSize(499).extracting(Row::getCommitTs).isSorted();
    assertThat(rows).allMatch(row -> row.getOldValue().size() == row.getValue().size() - 1);
    assertThat(client.types()).endsWith(INITIALIZED);
    assertThat(cdc.peakMemoryBytes).isBetween(1L, (long) QUOTA);
  }

  @Test
  void rawVersionsAreStreamedToo() {
    RawEntries raw = new RawEntries(APIVersion.V2);
    for (int version = 1; version <= 200; version++) {
      byte[] key = {'r', 0, 0, 0, 'k'};
      cdc.apply(List.of(raw.put(key, new byte[2000], 0, 0, version)), false);
    }
    Client client = cdc.connect();
    client.connection.request(request(1, 50).setKvApi(ChangeDataRequest.KvAPI.RawKV).build());

    assertThat(client.read().rows(COMMITTED))
        .hasSize(150)
        .allMatch(row -> row.getValue().size() == 2000);
    assertThat(cdc.peakMemoryBytes).isBetween(1L, (long) QUOTA);
  }

  @Test
  void aRowLargerThanTheQuotaIsDelivered() {
    cdc.put("k", 3 * QUOTA, 2);
    Client client = cdc.subscribe(1).read();
    cdc.put("k", 2 * QUOTA, 4);

    assertThat(client.read().types()).containsExactly(COMMITTED, INITIALIZED, COMMITTED);
    assertThat(client.rows.getLast().getOldValue().size()).isEqualTo(3 * QUOTA);
    assertThat(client.errors).isEmpty();
  }

  @Test
  void largeOldValuesOfSmallChangesWaitForTheClient() {
    for (int i = 0; i < 100; i++) {
      cdc.put("k" + i, 5000, 2);
    }
    Client client = cdc.subscribe(2).read();
    for (int i = 0; i < 100; i++) {
      cdc.put("k" + i, 1, 4);
    }

    assertThat(client.read().rows(COMMITTED))
        .hasSize(100)
        .allMatch(row -> row.getOldValue().size() == 5000);
    assertThat(cdc.peakMemoryBytes).isLessThanOrEqualTo(QUOTA);
  }

  @Test
  void aScanFinishesWhileMoreThanTheQuotaIsWritten() {
    writeHistory(500);
    Client client = cdc.subscribe(1);
    for (int i = 0; i < 200; i++) {
      cdc.put("live" + i, 1000, 2000);
      assertThat(client.readOne()).isTrue();
    }

    assertThat(client.read().errors).isEmpty();
    assertThat(client.rows(COMMITTED)).hasSize(700);
  }

  @Test
  void manySubscriptionsAtOnceStayWithinTheQuota() {
    writeHistory(5);
    Client client = cdc.connect();
    for (int id = 1; id <= 300; id++) {
      client.connection.request(request(id, 1).build());
    }

    assertThat(client.read().rows(INITIALIZED)).hasSize(300);
    assertThat(client.rows(COMMITTED)).hasSize(1500);
    assertThat(cdc.peakMemoryBytes).isLessThanOrEqualTo(QUOTA);
  }

  @Test
  void onlyTheStalledClientGetsACongestedError() {
    Client healthy = cdc.subscribe(1).read();
    Client stalled = cdc.subscribe(1).read();
    for (int version = 1; version <= 100; version++) {
      cdc.put("k", 1000, 2L * version);
      cdc.feeds.onResolved(REGION, 2L * version);
      healthy.read();
    }

    assertThat(healthy.errors).isEmpty();
    assertThat(healthy.rows(COMMITTED)).hasSize(100);
    assertThat(stalled.read().errors).singleElement().matches(Error::hasCongested);
    assertThat(stalled.resolved).as("its rows were dropped").isEmpty();
    assertThat(cdc.peakMemoryBytes).isLessThanOrEqualTo(QUOTA);
  }

  @Test
  void stalledScansDoNotHoldUpAnotherClient() {
    writeHistory(100);
    Client stalled = cdc.connect();
    for (int id = 1; id <= 20; id++) {
      stalled.connection.request(request(id, 1).build());
    }

    assertThat(cdc.subscribe(1).read().types()).hasSize(101).endsWith(INITIALIZED);
  }

  @Test
  void stalledClientIsEvictedWhenOthersWaitForMemory() {
    cdc.put("k", QUOTA, 2);
    Client stalled = cdc.subscribe(1);
    Client waiting = cdc.subscribe(1).read();
    assertThat(waiting.rows).isEmpty();

    cdc.advance(Duration.ofSeconds(11));
    assertThat(waiting.read().types()).containsExactly(COMMITTED, INITIALIZED);
    assertThat(stalled.read().errors).singleElement().matches(Error::hasCongested);
  }

  @Test
  void aScanWaitsForItsClientForFiveMinutes() {
    writeHistory(100);
    Client stalled = cdc.subscribe(1);
    cdc.advance(Duration.ofMinutes(4));
    assertThat(cdc.feeds.isEmpty()).isFalse();

    cdc.advance(Duration.ofMinutes(2));
    assertThat(cdc.feeds.memoryBytes()).isZero();
    assertThat(stalled.read().errors).singleElement().matches(Error::hasCongested);
  }

  @Test
  void requestsWaitWhileErrorsAreUnread() {
    Client client = cdc.subscribe(1);
    for (int i = 0; i < 10_000; i++) {
      client.connection.request(request(1, 1).build());
    }
    assertThat(client.connection.canAcceptRequests()).isFalse();

    assertThat(client.read().errors).hasSize(10_000).allMatch(Error::hasDuplicateRequest);
    assertThat(client.connection.canAcceptRequests()).isTrue();
  }
}
