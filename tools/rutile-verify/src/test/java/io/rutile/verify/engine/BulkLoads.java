package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.version;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotInstaller;
import io.rutile.txn.raw.RawEntries;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.verify.engine.KeySpace.KeyRun;
import io.rutile.verify.engine.StoreModel.Version;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes data that reaches the engine without a storage command: restores, Raft snapshots and
 * records written by TiKV.
 */
final class BulkLoads {
  private final Fixture fixture;
  private TreeMap<String, TreeMap<Long, Version>> backup = new TreeMap<>();

  /** The entries of the next load, by CF and engine key. */
  private final Map<Cf, TreeMap<byte[], byte[]>> entries = new HashMap<>();

  BulkLoads(Fixture fixture) {
    this.fixture = fixture;
  }

  private TreeMap<byte[], byte[]> entries(Cf cf) {
    return entries.computeIfAbsent(cf, absent -> new TreeMap<>(Bytes.ORDER));
  }

  /** Writes records with the hints and optional fields that a replica gets from a TiKV leader. */
  void writeAsTikv() {
    StoreModel model = fixture.model;
    boolean deletes = fixture.oneIn(2);
    long deleteStartTs = model.nextTs();
    long deleteTs = model.nextTs();
    long rollbackTs = model.nextTs();
    long startTs = model.nextTs();
    long commitTs = model.nextTs();
    for (String key : unlockedKeys(fixture.txnKeys.run(fixture.random, 40))) {
      if (deletes) {
        addVersion(key, deleteTs, new Version(deleteStartTs, null));
      }
      addRecord(key, rollbackTs, Write.rollback(rollbackTs, fixture.oneIn(2)));
      boolean absent = model.value(key) == null;
      String value = fixture.newValue();
      if (!absent && value.length() <= Lock.MAX_SHORT_VALUE_BYTES && fixture.oneIn(4)) {
        addRecord(
            key,
            commitTs,
            new Write(WriteType.PUT, startTs, bytes(value), true, 0L, LastChange.UNKNOWN, 1));
        model.addVersion(key, commitTs, new Version(startTs, value));
      } else {
        // TiKV also writes "does not exist" above a Delete, and its distance to the last change is
        // only an estimate.
        LastChange hint =
            absent
                ? LastChange.NOT_EXIST
                : new LastChange.Exist(
                    model.versions(key).lastKey(), 1 + fixture.random.nextInt(16));
        addRecord(key, commitTs, new Write(WriteType.LOCK, startTs, null).withLastChange(hint));
      }
    }
    load(false);
  }

  /** Loads the table's initial rows. */
  void fillTable() {
    long startTs = fixture.model.nextTs();
    long commitTs = fixture.model.nextTs();
    for (String key : fixture.randomSubset(fixture.txnKeys.all().keys())) {
      addVersion(key, commitTs, new Version(startTs, fixture.newValue()));
    }
    load(fixture.oneIn(2));
  }

  void backUp() {
    backup = new TreeMap<>();
    fixture.model.rows.forEach((key, versions) -> backup.put(key, new TreeMap<>(versions)));
  }

  /**
   * Restores old versions with their timestamps: only the newest as BR does, or all of them as a
   * log restore does.
   */
  void restore(KeyRun deletedRange) {
    boolean newestOnly = fixture.oneIn(2);
    backup
        .subMap(deletedRange.start(), deletedRange.end())
        .forEach((key, versions) ->
            versions.forEach((commitTs, old) -> {
              if (!newestOnly || commitTs.equals(versions.lastKey())) {
                addVersion(key, commitTs, old);
              }
            }));
    load(fixture.oneIn(2));
  }

  /** Imports unversioned RawKV entries. */
  void importRaw(RawWrites writes) {
    fixture
        .rawKeys
        .run(fixture.random, 20)
        .keys()
        .forEach(key -> addRaw(key, writes.drawTtlSeconds()));
    load(true);
  }

  /**
   * Installs a Raft snapshot of a region of transactional keys, which includes a transaction that
   * this store missed.
   */
  void installTxnSnapshot() {
    KeyRun run = fixture.txnKeys.run(fixture.random, fixture.pick(List.of(3, 60)));
    copy(run.encoded());
    long startTs = fixture.model.nextTs();
    long commitTs = fixture.model.nextTs();
    for (String key : fixture.randomSubset(unlockedKeys(run))) {
      addVersion(key, commitTs, new Version(startTs, fixture.oneIn(4) ? null : fixture.newValue()));
    }
    install(run.encoded());
  }

  /** Like {@link #installTxnSnapshot}, for a region of raw keys. */
  void installRawSnapshot(RawWrites writes) {
    KeyRun run = fixture.rawKeys.run(fixture.random, fixture.pick(List.of(3, 20)));
    RawEntries format = new RawEntries(fixture.api);
    KeyRange range =
        new KeyRange(format.encodedKey(bytes(run.start())), format.encodedKey(bytes(run.end())));
    copy(range);
    for (String key : fixture.randomSubset(run.keys())) {
      byte[] first = KeyCodec.dataKey(format.encodedKey(bytes(key)));
      entries(Cf.DEFAULT).subMap(first, Bytes.prefixEnd(first)).clear();
      fixture.model.raw.remove(key);
      if (!fixture.oneIn(4)) {
        addRaw(key, writes.drawTtlSeconds());
      }
    }
    install(range);
  }

  private List<String> unlockedKeys(KeyRun run) {
    return run.keys().stream().filter(key -> fixture.model.locks(key).isEmpty()).toList();
  }

  private void addVersion(String key, long commitTs, Version newVersion) {
    byte[] value = newVersion.value() == null ? null : bytes(newVersion.value());
    boolean isLong = value != null && value.length > Lock.MAX_SHORT_VALUE_BYTES;
    if (isLong) {
      entries(Cf.DEFAULT).put(version(key, newVersion.startTs()), value);
    }
    WriteType type = value == null ? WriteType.DELETE : WriteType.PUT;
    addRecord(key, commitTs, new Write(type, newVersion.startTs(), isLong ? null : value));
    fixture.model.addVersion(key, commitTs, newVersion);
  }

  private void addRecord(String key, long timestamp, Write write) {
    entries(Cf.WRITE).put(version(key, timestamp), write.encode());
    fixture.model.addRecord(key, timestamp);
  }

  /** Adds a RawKV entry. In API V2, it is older than any entry that a client writes. */
  private void addRaw(String key, long ttlSeconds) {
    String value = fixture.newValue();
    Modify.Put put =
        new RawEntries(fixture.api)
            .put(bytes(key), bytes(value), ttlSeconds, fixture.model.wallSeconds(), 1);
    entries(Cf.DEFAULT).put(KeyCodec.dataKey(put.key()), put.value());
    fixture.model.putRaw(key, value, ttlSeconds);
  }

  private void copy(KeyRange range) {
    byte[] start = KeyCodec.dataKey(range.start());
    byte[] end = KeyCodec.dataKey(range.end());
    try (EngineSnapshot snapshot = fixture.stack.engine.snapshot()) {
      for (Cf cf : Cf.data()) {
        try (EngineIterator stored = snapshot.iterator(cf, start, end, ReadOptions.DEFAULT)) {
          for (stored.seekToFirst(); stored.valid(); stored.next()) {
            entries(cf).put(stored.key(), stored.value());
          }
        }
      }
    }
  }

  /** Installs the entries as a Raft snapshot, sometimes deleting the old replica's data first. */
  private void install(KeyRange range) {
    if (fixture.oneIn(4)) {
      try (WriteBatch batch = fixture.stack.engine.newWriteBatch()) {
        for (Cf cf : Cf.data()) {
          batch.deleteRange(cf, KeyCodec.dataKey(range.start()), KeyCodec.dataKey(range.end()));
        }
        fixture.stack.engine.write(batch, false);
      }
    }
    Region region =
        Region.newBuilder()
            .setId(SingleEngineKv.REGION_ID)
            .setStartKey(ByteString.copyFrom(range.start()))
            .setEndKey(ByteString.copyFrom(range.end()))
            .build();
    int index = fixture.nextSerial();
    String name = SnapshotFiles.key(region.getId(), 1, index);
    for (Cf cf : Cf.data()) {
      Path file = SnapshotFiles.file(fixture.directory, SnapshotFiles.Kind.INCOMING, name, cf);
      if (entries(cf).isEmpty()) {
        createEmpty(file);
      } else {
        writeSst(cf, file);
      }
    }
    entries.clear();
    SnapshotInstaller.resume(fixture.stack.engine, fixture.directory, region, index, 1);
  }

  private static void createEmpty(Path file) {
    try {
      Files.createFile(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void load(boolean useIngest) {
    KvEngine engine = fixture.stack.engine;
    for (Cf cf : List.of(Cf.DEFAULT, Cf.WRITE)) {
      if (useIngest && !entries(cf).isEmpty()) {
        Path file = fixture.directory.resolve(fixture.nextSerial() + ".sst");
        writeSst(cf, file);
        engine.ingest(cf, KeyRange.ALL, List.of(file), true);
      } else {
        try (WriteBatch batch = engine.newWriteBatch()) {
          entries(cf).forEach((key, value) -> batch.put(cf, key, value));
          engine.write(batch, false);
        }
      }
    }
    entries.clear();
  }

  private void writeSst(Cf cf, Path file) {
    try (SstWriter writer = fixture.stack.engine.newSstWriter(cf, file)) {
      entries(cf).forEach(writer::put);
      writer.finish();
    }
  }
}
