package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.mvcc.KvRow;
import io.rutile.txn.mvcc.PointGetter;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

/** A random history of committed versions for a few keys in one region. */
final class VersionHistory implements AutoCloseable {
  static final long END_TS = 250;

  final KvEngine engine;
  final SingleEngineKv raftKv;
  private final List<byte[]> keys = new ArrayList<>();

  VersionHistory() {
    engine = new MemoryKvEngine();
    raftKv = new SingleEngineKv(engine);
  }

  /** A history in an engine that {@code raftKv} writes to. */
  VersionHistory(KvEngine engine, SingleEngineKv raftKv) {
    this.engine = engine;
    this.raftKv = raftKv;
  }

  /** Returns a new encoded key without records. */
  byte[] newKey() {
    byte[] key = KeyCodec.encode(("key" + keys.size()).getBytes());
    keys.add(key);
    return key;
  }

  /** Adds records to {@code count} new keys. */
  void addKeys(Random random, int count) {
    List<Modify> modifies = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] key = newKey();
      long ts = 1;
      while (ts < END_TS - 60) {
        ts += 1 + random.nextInt(60);
        addRecord(modifies, random, key, ts);
      }
    }
    write(modifies);
  }

  private static void addRecord(List<Modify> modifies, Random random, byte[] key, long ts) {
    WriteType type = WriteType.values()[random.nextInt(WriteType.values().length)];
    boolean large = type == WriteType.PUT && random.nextBoolean();
    long startTs = type == WriteType.ROLLBACK ? ts : ts - 1;
    byte[] value = ("value at " + ts).getBytes();
    Write write = new Write(type, startTs, type == WriteType.PUT && !large ? value : null);
    modifies.add(new Modify.Put(Cf.WRITE, KeyCodec.appendTimestamp(key, ts), write.encode()));
    if (large) {
      modifies.add(new Modify.Put(Cf.DEFAULT, KeyCodec.appendTimestamp(key, startTs), value));
    }
  }

  void write(List<Modify> modifies) {
    TestStorage.await(raftKv.propose(context(), WriteBatchData.of(modifies)));
  }

  RegionSnapshot snapshot() {
    return TestStorage.await(raftKv.snapshot(context(), ReadGuard.LEADER));
  }

  /** Changes with every replicated write. */
  long dataVersion() {
    try (RegionSnapshot snapshot = snapshot()) {
      return snapshot.dataVersion();
    }
  }

  static RegionContext context() {
    return RegionContext.of(Context.getDefaultInstance());
  }

  /** The values visible at {@code readTs}, by key. */
  TreeMap<String, String> readAt(long readTs) {
    TreeMap<String, String> rows = new TreeMap<>();
    try (RegionSnapshot snapshot = snapshot()) {
      for (byte[] key : keys) {
        try (PointGetter getter =
            PointGetter.single(snapshot, ReadSpec.at(readTs), new ReadStatistics())) {
          KvRow row = getter.get(key);
          if (row != null) {
            rows.put(new String(KeyCodec.decode(key)), new String(row.value()));
          }
        }
      }
    }
    return rows;
  }

  List<TreeMap<String, String>> readFrom(long safePoint) {
    List<TreeMap<String, String>> views = new ArrayList<>();
    for (long ts = safePoint; ts <= END_TS; ts++) {
      views.add(readAt(ts));
    }
    return views;
  }

  /** Returns the number of records that a sweep at this safe point would remove. */
  long garbageAt(long safePoint) {
    try (RegionSnapshot snapshot = snapshot()) {
      return VersionSweep.next(
              snapshot,
              snapshot.startKey(),
              snapshot.endKey(),
              new GarbageSweep.Params(safePoint, 0, 10_000, 1 << 20, 100_000))
          .removed();
    }
  }

  /** Asserts that the default CF holds exactly as many values as write records refer to. */
  void checkNoOrphans() {
    int puts = 0;
    int values = 0;
    try (RegionSnapshot snapshot = snapshot()) {
      try (EngineIterator writes =
          snapshot.iterator(Cf.WRITE, new byte[0], new byte[0], ReadOptions.DEFAULT)) {
        io.rutile.txn.record.WriteRef write = new io.rutile.txn.record.WriteRef();
        for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
          write.parse(writes.value());
          puts += write.type() == WriteType.PUT && !write.hasShortValue() ? 1 : 0;
        }
      }
      try (EngineIterator rows =
          snapshot.iterator(Cf.DEFAULT, new byte[0], new byte[0], ReadOptions.DEFAULT)) {
        for (boolean valid = rows.seekToFirst(); valid; valid = rows.next()) {
          values++;
        }
      }
    }
    assertThat(values).as("values without a write record").isEqualTo(puts);
  }

  @Override
  public void close() {
    engine.close();
  }
}
