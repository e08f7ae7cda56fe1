package io.rutile.store.heal;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.store.region.DataKeys;
import org.jspecify.annotations.Nullable;

/** Reads all of a replica's data to check that it is readable. Blocks on disk. */
final class ReplicaProbe {
  private static final ReadOptions NO_FILL_CACHE = ReadOptions.DEFAULT.withFillCache(false);

  private ReplicaProbe() {}

  /** Reads the range, and returns the corruption error that it hit, or null. */
  static @Nullable EngineException run(EngineReader engine, KeyRange range) {
    byte[] start = DataKeys.of(range.start());
    byte[] end = DataKeys.endOf(range.end());
    for (Cf cf : Cf.data()) {
      try (EngineIterator entries = engine.iterator(cf, start, end, NO_FILL_CACHE)) {
        // Advancing the iterator loads each value, including blob values.
        boolean valid = entries.seekToFirst();
        while (valid) {
          valid = entries.next();
        }
      } catch (EngineException e) {
        if (!EngineException.isCorruption(e)) {
          throw e;
        }
        return e;
      }
    }
    return null;
  }
}
