package io.rutile.store.heal;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.store.region.LocalKeys;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The stored progress of a scrub, the background verification that the {@link Scrubber} runs. A
 * scrub can take days, so it must resume after a restart instead of starting over. Losing this
 * record only costs another scrub.
 *
 * @param startedMillis when the running or last scrub started; 0 if none has started
 * @param position the name of the last verified file, or the start key of the next region
 */
// Instances are never compared.
@SuppressWarnings("ArrayRecordComponent")
record ScrubRecord(long startedMillis, long finishedMillis, Phase phase, byte[] position) {
  private static final int HEADER_BYTES = 1 + 2 * Long.BYTES;

  /** Stored by ordinal. */
  enum Phase {
    IDLE,
    FILES,
    REGIONS
  }

  static ScrubRecord read(KvEngine engine) {
    byte[] stored = engine.get(Cf.RAFT, LocalKeys.scrub());
    if (stored == null
        || stored.length < HEADER_BYTES
        || Byte.toUnsignedInt(stored[0]) >= Phase.values().length) {
      return new ScrubRecord(0, 0, Phase.IDLE, Bytes.EMPTY);
    }
    ByteBuffer in = ByteBuffer.wrap(stored, 1, 2 * Long.BYTES);
    return new ScrubRecord(
        in.getLong(),
        in.getLong(),
        Phase.values()[stored[0]],
        Arrays.copyOfRange(stored, HEADER_BYTES, stored.length));
  }

  void write(KvEngine engine) {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + position.length);
    out.put((byte) phase.ordinal()).putLong(startedMillis).putLong(finishedMillis).put(position);
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, LocalKeys.scrub(), out.array());
      engine.write(batch, false);
    }
  }

  ScrubRecord withPosition(Phase next, byte[] newPosition) {
    return new ScrubRecord(startedMillis, finishedMillis, next, newPosition);
  }
}
