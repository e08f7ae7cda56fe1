package io.rutile.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.Cf;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.ValueBefore;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SubscriptionTest {
  private static final long LIMIT = 10_000;

  private final MemoryQuota quota = new MemoryQuota(LIMIT);
  private final Outbox outbox = new Outbox(quota, true, () -> {});
  private final List<Subscription> stopped = new ArrayList<>();

  private Subscription subscription(long regionId, boolean filterLoop) {
    return new Subscription(
        new FeedKey(1, regionId),
        Region.newBuilder().setId(regionId).build(),
        outbox,
        quota,
        new RowMaker(new OldValues(new MemoryKvEngine()), Bytes.EMPTY, Bytes.EMPTY, filterLoop),
        stopped::add);
  }

  private static AppliedBatch prewrite(long index, int valueBytes, long txnSource) {
    byte[] key = "k".getBytes(StandardCharsets.UTF_8);
    Lock lock =
        Lock.builder(LockType.PUT, key, index)
            .shortValue(new byte[valueBytes])
            .txnSource(txnSource)
            .build();
    Modify put = new Modify.Put(Cf.LOCK, KeyCodec.encode(key), lock.encode());
    return new AppliedBatch(Region.getDefaultInstance(), 1, index, false, List.of(put), List.of());
  }

  private List<ChangeDataEvent> sent() {
    List<ChangeDataEvent> messages = new ArrayList<>();
    for (ChangeDataEvent next = outbox.poll(); next != null; next = outbox.poll()) {
      messages.add(next);
    }
    return messages;
  }

  private List<Event.Row> rows() {
    return sent().stream()
        .flatMap(message -> message.getEventsList().stream())
        .flatMap(event -> event.getEntries().getEntriesList().stream())
        .toList();
  }

  @Test
  void whatTheSnapshotHadIsNotSentAgain() {
    Subscription subscription = subscription(1, false);
    assertThat(subscription.onApplied(prewrite(5, 1, 0))).isFalse();
    assertThat(subscription.onApplied(prewrite(6, 1, 0))).isFalse();
    assertThat(subscription.onResolved(4)).as("before it is initialized").isFalse();
    assertThat(subscription.onScanned(5)).isTrue();
    subscription.work();
    List<Event.Row> rows = rows();
    assertThat(rows)
        .extracting(Event.Row::getType)
        .containsExactly(LogType.PREWRITE, LogType.INITIALIZED);
    assertThat(rows.getFirst().getStartTs()).isEqualTo(6);
    assertThat(quota.usedBytes()).isZero();
  }

  /** TiCDC ends itself at a commit whose prewrite it has not seen. */
  @Test
  void whatTheSnapshotHadIsNotSentWhenItIsToldOfLate() {
    Subscription subscription = subscription(1, false);
    subscription.onScanned(5);
    subscription.onApplied(prewrite(5, 1, 0));
    subscription.onApplied(prewrite(6, 1, 0));
    subscription.work();
    assertThat(rows())
        .filteredOn(row -> row.getType() != LogType.INITIALIZED)
        .extracting(Event.Row::getStartTs)
        .containsExactly(6L);
  }

  @Test
  void aClientThatDoesNotReadLosesItsRegionAndNotMore() {
    Subscription subscription = subscription(1, false);
    assertThat(subscription.onScanned(0)).isTrue();
    subscription.work();
    for (int i = 0; i < 100; i++) {
      if (subscription.onApplied(prewrite(i + 1, 250, 0))) {
        subscription.work();
      }
      assertThat(quota.usedBytes()).isLessThan(LIMIT + 1000);
    }
    assertThat(stopped).containsExactly(subscription);
    List<ChangeDataEvent> messages = sent();
    List<Event> last = messages.getLast().getEventsList();
    assertThat(last.getLast().getError().hasCongested()).isTrue();
    assertThat(quota.usedBytes()).isZero();
  }

  /** What was before is not in the changes that the quota has admitted. */
  @Test
  void longValuesFromBeforeCountToo() {
    Subscription subscription = subscription(1, false);
    assertThat(subscription.onScanned(0)).isTrue();
    byte[] key = KeyCodec.encode("k".getBytes(StandardCharsets.UTF_8));
    AppliedBatch some = prewrite(1, 1, 0);
    AppliedBatch change =
        new AppliedBatch(
            some.region(),
            some.term(),
            some.index(),
            false,
            some.modifies(),
            List.of(new ValueBefore.Known(key, new byte[(int) LIMIT])));
    assertThat(subscription.onApplied(change)).isFalse();
    subscription.work();
    assertThat(stopped).containsExactly(subscription);
    assertThat(sent().getLast().getEventsList().getLast().getError().hasCongested()).isTrue();
    assertThat(quota.usedBytes()).isZero();
  }

  /** Regions without changes tell of themselves every second, whether the client reads or not. */
  @Test
  void onlyTheLastTimestampWaits() {
    for (int timestamp = 1; timestamp <= 100; timestamp++) {
      outbox.addResolved(1, 9, timestamp);
    }
    outbox.add(Event.newBuilder().setRequestId(9).setRegionId(1).build());
    outbox.addResolved(1, 9, 101);
    List<ChangeDataEvent> messages = sent();
    assertThat(messages)
        .extracting(message -> message.getResolvedTs().getTs())
        .containsExactly(100L, 0L, 101L);
  }

  /** Others wait for the thread that reads the region for it. */
  @Test
  void aScanWaitsForItsClientNotForEver() {
    Clock clock = new PassingClock();
    Subscription subscription = subscription(1, false);
    ScanRoom room = new ScanRoom(subscription, outbox, clock);
    assertThat(room.await()).isTrue();
    Event.Row row = Event.Row.newBuilder().setValue(ByteString.copyFrom(new byte[9 << 20])).build();
    assertThat(subscription.send(List.of(row))).isTrue();
    assertThat(room.await()).isFalse();
    assertThat(clock.monotonicNanos()).isGreaterThan(Duration.ofMinutes(5).toNanos());
    assertThat(stopped).containsExactly(subscription);
    assertThat(sent().getLast().getEventsList().getLast().getError().hasCongested()).isTrue();
  }

  /** Whoever waits has waited. */
  private static final class PassingClock implements Clock {
    private long nanos;

    @Override
    public long wallMillis() {
      return nanos / 1_000_000;
    }

    @Override
    public long monotonicNanos() {
      return nanos;
    }

    @Override
    public boolean awaitMonotonic(long wanted) {
      nanos = wanted;
      return true;
    }
  }

  @Test
  void whatFeedsOrRestoresWroteIsLeftOut() {
    Subscription loop = subscription(1, true);
    assertThat(loop.onScanned(0)).isTrue();
    loop.work();
    rows();
    for (long source : new long[] {1, 1 << 8, 1 << 16, 0}) {
      assertThat(loop.onApplied(prewrite(7, 1, source))).isTrue();
      loop.work();
    }
    assertThat(rows()).hasSize(1);
  }

  @Test
  void equalTimestampsTravelTogether() {
    for (int region = 1; region <= 3; region++) {
      outbox.addResolved(region, 9, region == 3 ? 8 : 7);
    }
    List<ChangeDataEvent> messages = sent();
    assertThat(messages).hasSize(2);
    assertThat(messages.getFirst().getResolvedTs().getRegionsList()).containsExactly(1L, 2L);
    assertThat(messages.getFirst().getResolvedTs().getRequestId()).isEqualTo(9);
  }
}
