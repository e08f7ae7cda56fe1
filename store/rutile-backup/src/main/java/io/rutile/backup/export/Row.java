package io.rutile.backup.export;

import io.rutile.engine.api.Cf;
import java.util.List;

/**
 * One key of a backup.
 *
 * @param userKey the key as clients see it
 * @param userValue the value as clients see it; empty for a delete
 * @param entries what is written to the files: for a transactional key, its write record and any
 *     long value
 */
record Row(byte[] userKey, byte[] userValue, List<Entry> entries) {
  /**
   * @param key the key without the engine's data prefix
   */
  record Entry(Cf cf, byte[] key, byte[] value) {}

  /** Returns the CF whose file counts this key in its checksum. */
  Cf checksumCf() {
    return entries.getFirst().cf();
  }
}
