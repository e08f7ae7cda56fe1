package io.rutile.backup.export;

import io.rutile.engine.api.Cf;
import java.util.List;

/**
 * One key of a backup.
 *
 * @param userKey as clients know it
 * @param userValue as clients know it; empty for a deletion
 * @param entries what the files get: of a transactional key its record, and its value if that is
 *     long
 */
record Row(byte[] userKey, byte[] userValue, List<Entry> entries) {
  /**
   * @param key without the engine's data prefix
   */
  record Entry(Cf cf, byte[] key, byte[] value) {}

  /** The family whose file counts the key. */
  Cf countedIn() {
    return entries.getFirst().cf();
  }
}
