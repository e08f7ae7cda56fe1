package io.rutile.backup.log;

import io.rutile.engine.api.Cf;

/**
 * A commit record, or the long value that one refers to.
 *
 * @param cf write or default
 * @param key encoded, with its timestamp
 * @param pipelined a value of a pipelined transaction, whose locks do not hold the checkpoint back
 */
record LogChange(Cf cf, byte[] key, byte[] value, boolean pipelined) {
  private static final long OVERHEAD_BYTES = 64;

  LogChange(Cf cf, byte[] key, byte[] value) {
    this(cf, key, value, false);
  }

  long bytes() {
    return OVERHEAD_BYTES + key.length + value.length;
  }
}
