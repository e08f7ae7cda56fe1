package io.rutile.txn.raw;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.gc.GarbageSweep;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Sweeps random versions of raw keys, and checks that old versions are removed and the newest
 * version of each key is unchanged.
 */
class RawVersionSweepTest {
  private static final RegionContext CONTEXT = RegionContext.of(Context.getDefaultInstance());
  private static final long NOW_SECONDS = 1000;

  private GarbageSweep sweep = new RawVersionSweep();

  @Seeds(40)
  void theNewestVersionsAreUnchanged(long seed) {
    Random random = new Random(seed);
    try (MemoryKvEngine engine = new MemoryKvEngine()) {
      SingleEngineKv raftKv = new SingleEngineKv(engine);
      write(raftKv, history(random));
      for (long safePoint = 10; safePoint < 120; safePoint += 30) {
        TreeMap<String, String> before = newest(raftKv);
        TreeMap<String, String> kept = versionsAbove(raftKv, safePoint);
        collect(raftKv, safePoint, 1 + random.nextInt(3), 1 + random.nextInt(60));
        assertThat(newest(raftKv)).as("newest at safe point %s", safePoint).isEqualTo(before);
        assertThat(versionsAbove(raftKv, safePoint)).isEqualTo(kept);
        assertThat(collect(raftKv, safePoint, 100, 1 << 20)).as("second pass").isZero();
      }
      assertThat(versionsAbove(raftKv, 0).size()).isEqualTo(newest(raftKv).size());
    }
  }

  @Seeds(40)
  void expiryRemovesOnlyTheOldestVersionsAndOnlyDeadOnes(long seed) {
    Random random = new Random(seed);
    sweep = new ExpiredVersionSweep();
    try (MemoryKvEngine engine = new MemoryKvEngine()) {
      SingleEngineKv raftKv = new SingleEngineKv(engine);
      write(raftKv, history(random));
      long horizon = random.nextInt(120);
      TreeMap<String, String> visible = newest(raftKv);
      Map<String, Long> firstKept = new HashMap<>();
      scan(
          raftKv,
          (key, ts, stored) -> {
            if (ts > horizon || RawFormatV2.INSTANCE.visibleValue(stored, NOW_SECONDS) != null) {
              firstKept.put(key, ts);
            }
          });
      Set<String> kept = new HashSet<>();
      Set<String> expired = new HashSet<>();
      scan(
          raftKv,
          (key, ts, stored) -> {
            if (ts >= firstKept.getOrDefault(key, Long.MAX_VALUE)) {
              kept.add(key + "@" + ts);
            } else if (RawFormatV2.INSTANCE.visibleValue(stored, 0) != null) {
              expired.add(key + "@" + ts);
            }
          });

      collect(raftKv, horizon, 1 + random.nextInt(3), 1 + random.nextInt(90));

      assertThat(newest(raftKv)).isEqualTo(visible);
      assertThat(versionsAbove(raftKv, 0).keySet()).containsAll(kept).noneMatch(expired::contains);
    }
  }

  private static List<Modify> history(Random random) {
    List<Modify> modifies = new ArrayList<>();
    RawFormatV2 format = RawFormatV2.INSTANCE;
    for (int i = 0; i < 6; i++) {
      byte[] key = ("r\0\0\1key" + i).getBytes();
      for (long ts = 1; ts < 90; ts += 1 + random.nextInt(25)) {
        modifies.add(
            switch (random.nextInt(3)) {
              case 0 -> format.delete(Cf.DEFAULT, key, ts);
              case 1 -> format.put(Cf.DEFAULT, key, ("dead" + ts).getBytes(), NOW_SECONDS - 1, ts);
              default -> format.put(Cf.DEFAULT, key, ("value" + ts).getBytes(), 0, ts);
            });
      }
    }
    // Transactional values share the CF, and the sweep must ignore them.
    modifies.add(
        new Modify.Put(Cf.DEFAULT, KeyCodec.encode("x\0\0\1txn".getBytes(), 5), new byte[] {1}));
    return modifies;
  }

  private static void write(SingleEngineKv raftKv, List<Modify> modifies) {
    TestStorage.await(raftKv.propose(CONTEXT, WriteBatchData.of(modifies)));
  }

  private long collect(SingleEngineKv raftKv, long safePoint, int maxKeys, long maxBytes) {
    long removed = 0;
    byte[] from = null;
    do {
      GarbageSweep.Batch batch;
      try (RegionSnapshot snapshot =
          TestStorage.await(raftKv.snapshot(CONTEXT, ReadGuard.LEADER))) {
        batch =
            sweep.next(
                snapshot,
                from == null ? snapshot.startKey() : from,
                new GarbageSweep.Params(safePoint, NOW_SECONDS, maxKeys, maxBytes, 1000));
      }
      write(raftKv, batch.modifies());
      removed += batch.removed();
      from = batch.next();
    } while (from != null);
    return removed;
  }

  /** The visible value of each raw key. */
  private static TreeMap<String, String> newest(SingleEngineKv raftKv) {
    TreeMap<String, String> values = new TreeMap<>();
    TreeMap<String, Boolean> seen = new TreeMap<>();
    scan(
        raftKv,
        (key, ts, stored) -> {
          if (seen.putIfAbsent(key, true) == null) {
            RawValue value = RawFormatV2.INSTANCE.visibleValue(stored, NOW_SECONDS);
            if (value != null) {
              values.put(key, new String(value.value()));
            }
          }
        });
    return values;
  }

  private static TreeMap<String, String> versionsAbove(SingleEngineKv raftKv, long safePoint) {
    TreeMap<String, String> versions = new TreeMap<>();
    scan(
        raftKv,
        (key, ts, stored) -> {
          if (ts > safePoint) {
            versions.put(key + "@" + ts, new String(stored));
          }
        });
    return versions;
  }

  private interface Visitor {
    void visit(String key, long ts, byte[] stored);
  }

  private static void scan(SingleEngineKv raftKv, Visitor visitor) {
    try (RegionSnapshot snapshot = TestStorage.await(raftKv.snapshot(CONTEXT, ReadGuard.LEADER));
        EngineIterator rows =
            snapshot.iterator(Cf.DEFAULT, Bytes.EMPTY, new byte[] {'s'}, ReadOptions.DEFAULT)) {
      for (boolean valid = rows.seekToFirst(); valid; valid = rows.next()) {
        byte[] versionedKey = rows.key();
        visitor.visit(
            new String(KeyCodec.decode(KeyCodec.truncateTimestamp(versionedKey))),
            KeyCodec.timestamp(versionedKey),
            rows.value());
      }
    }
  }
}
