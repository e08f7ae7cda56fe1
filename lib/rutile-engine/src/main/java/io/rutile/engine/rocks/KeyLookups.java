package io.rutile.engine.rocks;

import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.rocks.ffi.CachedLookup;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Point lookups in the database. Thread-safe; the caller must keep the engine or snapshot open. */
final class KeyLookups {
  private final String name;
  private final RocksDB database;
  private final ColumnFamilyHandle[] cfHandles;

  KeyLookups(String name, RocksDB database, ColumnFamilyHandle[] cfHandles) {
    this.name = name;
    this.database = database;
    this.cfHandles = cfHandles;
  }

  byte @Nullable [] read(Cf cf, PointReads reads, byte[] key) {
    if (CacheOnlyReads.isActive()) {
      return CachedLookup.get(database, cfHandles[cf.ordinal()], reads.options(), key);
    }
    try {
      return database.get(cfHandles[cf.ordinal()], reads.options(), key);
    } catch (RocksDBException e) {
      throw RocksErrors.translate(name + ": read failed", e);
    }
  }

  /**
   * Reads several keys with one native call. RocksJava returns null not only for an absent key, but
   * also for one that failed to read, or that RocksDB skipped after reaching the size limit. So
   * each key that comes back null is read again on its own.
   */
  byte[] @Nullable [] readAll(Cf cf, PointReads reads, List<byte[]> keys) {
    if (keys.isEmpty()) {
      return new byte[0][];
    }
    if (CacheOnlyReads.isActive()) {
      // MultiGet would return null for a key that is not cached.
      return EngineReader.readMissing(
          new byte[keys.size()] @Nullable [], i -> read(cf, reads, keys.get(i)));
    }
    List<byte[]> found;
    try {
      found =
          database.multiGetAsList(
              reads.options(), Collections.nCopies(keys.size(), cfHandles[cf.ordinal()]), keys);
    } catch (RocksDBException e) {
      throw RocksErrors.translate(name + ": read failed", e);
    }
    return EngineReader.readMissing(
        found.toArray(new byte[keys.size()] @Nullable []), i -> read(cf, reads, keys.get(i)));
  }
}
