package io.rutile.txn.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CopyingCursor;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.memory.PoisoningCursor;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.IsolationLevel;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.KvRow;
import io.rutile.txn.mvcc.PointGetter;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.mvcc.RowBlock;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a scan returns the same rows and errors as point gets of all its keys. */
class MvccScannerTest {
  private static final int KEYS = 60;
  private static final long END_TS = 1000;

  @TempDir Path directory;

  private final TreeSet<byte[]> keys = new TreeSet<>(Bytes.ORDER);

  @Seeds(6)
  void scansMatchGets(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    boolean onDisk = random.nextBoolean();
    try (KvEngine engine =
        onDisk
            ? RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())
            : new MemoryKvEngine()) {
      for (int i = 0; i < KEYS; i++) {
        byte[] name = new byte[random.nextInt(1, 20)];
        random.nextBytes(name);
        byte[] key = KeyCodec.encode(name);
        if (keys.add(key)) {
          writeKey(engine, random, key);
        }
        if (random.nextInt(20) == 0) {
          engine.flush();
        }
      }
      for (int scan = 0; scan < 200; scan++) {
        compare(
            onDisk ? PoisoningCursor.wrap(engine) : engine,
            random,
            "seed " + seed + " scan " + scan);
      }
    }
  }

  /** Uses enough rows for the engine to switch to reading its files directly. */
  @Seeds(2)
  void longScansMatchGets(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    try (KvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      for (int i = 0; i < 3000; i++) {
        byte[] key = KeyCodec.encode(new byte[] {1, (byte) (i >>> 8), (byte) i});
        keys.add(key);
        writeKey(engine, random, key);
        if (i % 1300 == 0) {
          engine.flush();
          engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, random.nextBoolean());
        }
      }
      try (EngineSnapshot snapshot = engine.snapshot()) {
        for (int scan = 0; scan < 8; scan++) {
          compare(PoisoningCursor.wrap(snapshot), random, "seed " + seed + " scan " + scan);
        }
      }
    }
  }

  @Test
  void aFailedLockSeekLeavesNoCursorOpen() {
    Set<Cf> open = EnumSet.noneOf(Cf.class);
    EngineReader corrupt =
        new ForwardingReader(new MemoryKvEngine()) {
          @Override
          public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
            return failing(cf, open);
          }

          @Override
          public InPlaceCursor inPlaceCursor(
              Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
            return new CopyingCursor(failing(cf, open));
          }
        };
    ReadSpec spec = ReadSpec.at(END_TS);
    ScanRange all = new ScanRange(Bytes.EMPTY, Bytes.EMPTY, false);

    assertThatThrownBy(() -> MvccScanner.forward(corrupt, spec, all, new ReadStatistics()))
        .hasMessageContaining("bad block");
    assertThat(open).isEmpty();
    assertThatThrownBy(() -> MvccScanner.backward(corrupt, spec, all, new ReadStatistics()))
        .hasMessageContaining("bad block");
    assertThat(open).isEmpty();
  }

  /** A cursor on which everything but closing fails. */
  private static EngineIterator failing(Cf cf, Set<Cf> open) {
    open.add(cf);
    Class<EngineIterator> type = EngineIterator.class;
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) -> {
              if (!method.getName().equals("close")) {
                throw new EngineException(EngineException.Kind.CORRUPTION, "bad block");
              }
              open.remove(cf);
              return null;
            }));
  }

  private static void writeKey(KvEngine engine, SplittableRandom random, byte[] key) {
    WriteBatch batch = engine.newWriteBatch();
    long ts = 1;
    long changeTs = 0;
    int versions = random.nextInt(5) == 0 ? random.nextInt(60) : random.nextInt(4);
    int sinceChange = 0;
    boolean mostlyRollbacks = random.nextInt(3) == 0;
    for (int i = 0; i < versions; i++) {
      ts += 1 + random.nextInt(versions > 10 ? 15 : 300);
      WriteType type =
          mostlyRollbacks && random.nextInt(12) > 0
              ? WriteType.ROLLBACK
              : WriteType.values()[random.nextInt(4)];
      long startTs = type == WriteType.ROLLBACK ? ts : ts - 1;
      byte[] value = new byte[random.nextInt(40)];
      random.nextBytes(value);
      boolean isLong = type == WriteType.PUT && random.nextBoolean();
      Write write = new Write(type, startTs, type == WriteType.PUT && !isLong ? value : null);
      sinceChange++;
      if (type.changesValue()) {
        changeTs = ts;
        sinceChange = 0;
        if (random.nextInt(8) == 0) {
          write = write.withOverlappedRollback(random.nextBoolean() ? 0 : ts + random.nextInt(200));
        }
      } else if (random.nextBoolean()) {
        write =
            write.withLastChange(
                changeTs == 0
                    ? new LastChange.NotExist()
                    : new LastChange.Exist(changeTs, sinceChange));
      }
      batch.put(Cf.WRITE, KeyCodec.appendTimestamp(key, ts), write.encode());
      if (isLong) {
        batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(key, startTs), value);
      }
    }
    if (random.nextInt(5) == 0) {
      lock(batch, random, key, ts + 1);
    }
    engine.write(batch, false);
  }

  private static void lock(WriteBatch batch, SplittableRandom random, byte[] key, long startTs) {
    LockType type = LockType.values()[random.nextInt(4)];
    byte[] primary = random.nextBoolean() ? KeyCodec.decode(key) : new byte[] {1};
    Lock.Builder lock = Lock.builder(type, primary, startTs);
    if (type == LockType.PUT) {
      byte[] value = {7, 8, 9};
      if (random.nextBoolean()) {
        lock.shortValue(value);
      } else {
        batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(key, startTs), value);
      }
    }
    batch.put(Cf.LOCK, key, lock.build().encode());
  }

  private void compare(EngineReader reader, SplittableRandom random, String description) {
    long readTs = random.nextInt(6) == 0 ? TimeStamp.MAX : random.nextLong(END_TS);
    IsolationLevel isolation = IsolationLevel.values()[random.nextInt(3)];
    List<Long> committedLocks = random.longs(40, 1, END_TS).boxed().toList();
    List<Long> resolvedLocks = random.nextBoolean() ? List.of() : committedLocks;
    ReadSpec spec =
        new ReadSpec(
            readTs, isolation, resolvedLocks, committedLocks, random.nextBoolean(), true, false);
    byte[] lower = bound(random);
    byte[] upper = bound(random);
    List<String> expected = new ArrayList<>();
    for (byte[] key : keys) {
      if (Bytes.inRange(key, lower, upper)) {
        String row = get(reader, spec, key);
        if (row != null) {
          expected.add(row);
        }
      }
    }
    ScanRange range = new ScanRange(lower, upper, false);
    ReadStatistics statistics = new ReadStatistics();
    assertThat(scan(MvccScanner.forward(reader, spec, range, statistics)))
        .as(description + " up at " + readTs + " " + isolation)
        .isEqualTo(expected);
    assertThat(scan(MvccScanner.backward(reader, spec, range, statistics)))
        .as(description + " down at " + readTs + " " + isolation)
        .isEqualTo(expected.reversed());
    try (RowBlocks blocks = new RowBlocks(reader, spec, false, false, statistics)) {
      blocks.begin(decodeBound(lower), decodeBound(upper));
      assertThat(fill(blocks, random))
          .as(description + " in blocks at " + readTs + " " + isolation)
          .isEqualTo(expected);
    }
  }

  private static List<String> fill(RowBlocks blocks, SplittableRandom random) {
    List<String> found = new ArrayList<>();
    RowBlock block = new RowBlock();
    for (boolean more = true; more; block.clear()) {
      String error = null;
      try {
        more = blocks.fill(block, random.nextInt(1, 700));
      } catch (TxnException e) {
        error = text(e);
      }
      for (int row = 0; row < block.size(); row++) {
        byte[] value =
            Arrays.copyOfRange(block.values(), block.valueStart(row), block.valueEnd(row));
        found.add(text(KeyCodec.encode(block.key(row)), value, block.commitTs(row)));
      }
      if (error != null) {
        found.add(error);
      }
    }
    return found;
  }

  private static byte[] decodeBound(byte[] bound) {
    return bound.length == 0 ? bound : KeyCodec.decode(bound);
  }

  private byte[] bound(SplittableRandom random) {
    return random.nextInt(3) == 0
        ? Bytes.EMPTY
        : keys.stream().skip(random.nextInt(keys.size())).findFirst().orElseThrow();
  }

  private static @Nullable String get(EngineReader reader, ReadSpec spec, byte[] key) {
    try (PointGetter getter = PointGetter.single(reader, spec, new ReadStatistics())) {
      KvRow row = getter.get(key);
      return row == null ? null : text(row.encodedKey(), row.value(), row.commitTs());
    } catch (TxnException e) {
      return text(e);
    }
  }

  private static List<String> scan(MvccScanner scanned) {
    List<String> found = new ArrayList<>();
    try (MvccScanner rows = scanned) {
      rows.hold();
      while (true) {
        try {
          if (!rows.next()) {
            break;
          }
          byte[] key = OffHeap.toArray(rows.keyAddress(), rows.keyLength());
          byte[] value = OffHeap.toArray(rows.valueAddress(), rows.valueLength());
          found.add(text(key, value, rows.commitTs()));
        } catch (TxnException e) {
          found.add(text(e));
        }
      }
      rows.release();
    }
    return found;
  }

  /**
   * Formats an error without its conflict_commit_ts. If several versions are too new, each reader
   * reports the first one that it finds.
   */
  private static String text(TxnException error) {
    return error.getMessage().replaceAll("conflict_commit_ts: [1-9][0-9]*", "newer version");
  }

  private static String text(byte[] key, byte[] value, long commitTs) {
    return Bytes.hex(key) + "=" + Bytes.hex(value) + "@" + commitTs;
  }
}
