package io.rutile.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.backup.limit.MemoryReservation;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.Cf;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.importsstpb.DuplicateDetectRequest;
import io.rutile.proto.importsstpb.KvPair;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.SingleEngineKv;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DuplicateScanTest {
  private static final int VALUE_BYTES = 300 << 10;

  private final SingleEngineKv raftKv = new SingleEngineKv(new MemoryKvEngine());
  private final MemoryQuota quota = new MemoryQuota(4 << 20);

  private void commit(char key, long ts, WriteType type) {
    byte[] versioned = KeyCodec.encode(new byte[] {(byte) key}, ts);
    byte[] record = new Write(type, ts, null, false, null, LastChange.UNKNOWN, 0).encode();
    Applied unused =
        raftKv.apply(
            WriteBatchData.of(
                List.of(
                    new Modify.Put(Cf.DEFAULT, versioned, new byte[VALUE_BYTES]),
                    new Modify.Put(Cf.WRITE, versioned, record))));
  }

  private RegionSnapshot snapshot() {
    Context context = Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();
    return Clock.system().join(raftKv.snapshot(RegionContext.of(context), ReadGuard.LEADER));
  }

  private List<String> scan() {
    return scan(snapshot(), () -> {});
  }

  /** Returns key and commit ts of every duplicate above the lower bound 10. */
  private List<String> scan(RegionSnapshot snapshot, Runnable afterBatch) {
    DuplicateDetectRequest request = DuplicateDetectRequest.newBuilder().setMinCommitTs(10).build();
    List<String> found = new ArrayList<>();
    try (DuplicateScan scan =
        new DuplicateScan(snapshot, request, new MemoryReservation(quota, Clock.system()))) {
      for (List<KvPair> batch = scan.next(); !batch.isEmpty(); batch = scan.next()) {
        long bytes = batch.stream().mapToLong(pair -> pair.getValue().size()).sum();
        assertThat(bytes).isLessThan(2 << 20).isLessThanOrEqualTo(quota.usedBytes());
        batch.forEach(pair -> found.add(pair.getKey().toStringUtf8() + pair.getCommitTs()));
        afterBatch.run();
      }
    }
    assertThat(quota.usedBytes()).isZero();
    return found;
  }

  @Test
  void compactionBetweenBatchesDoesNotHideDuplicates() {
    IntStream.rangeClosed(11, 20).forEach(ts -> commit('a', ts, WriteType.PUT));
    IntStream.of(11, 12).forEach(ts -> commit('b', ts, WriteType.PUT));
    // Compaction filters ignore snapshots, so each new cursor sees the data as it is after the
    // compaction.
    RegionSnapshot filtered =
        (RegionSnapshot)
            Proxy.newProxyInstance(
                RegionSnapshot.class.getClassLoader(),
                new Class<?>[] {RegionSnapshot.class},
                (_, method, arguments) -> method.invoke(snapshot(), arguments));
    Modify collected = new Modify.Delete(Cf.WRITE, KeyCodec.encode(new byte[] {'b'}, 11));
    Runnable compaction =
        () -> {
          Applied unused = raftKv.apply(WriteBatchData.of(List.of(collected)));
        };
    assertThat(scan(filtered, compaction)).endsWith("b12", "b11");
  }

  @Test
  void theVersionsOfOneKeySpanReservedBatches() {
    IntStream.rangeClosed(11, 50).forEach(ts -> commit('a', ts, WriteType.PUT));
    assertThat(scan()).hasSize(40).startsWith("a50").endsWith("a11").doesNotHaveDuplicates();
  }

  @Test
  void aHistoryEndsAtADeleteOrBelowTheLowerBound() {
    IntStream.of(5, 8, 20).forEach(ts -> commit('a', ts, WriteType.PUT));
    commit('a', 15, WriteType.ROLLBACK);
    IntStream.of(12, 20).forEach(ts -> commit('b', ts, WriteType.PUT));
    commit('b', 15, WriteType.DELETE);
    IntStream.of(5, 8).forEach(ts -> commit('c', ts, WriteType.PUT));
    commit('d', 20, WriteType.PUT);
    assertThat(scan()).containsExactly("a20", "a8");
  }
}
