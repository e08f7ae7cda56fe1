package io.rutile.txn.command.action;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;

/**
 * Garbage-collects the versions of one key that no reader at or above the safe point can see. Among
 * the records at or below the safe point, it removes all Lock and Rollback records, and everything
 * older than the newest Put or Delete. If that newest record is a Delete, it is removed last, once
 * no older version is left for it to hide.
 */
public final class GcAction {
  /**
   * The result of collecting one key.
   *
   * @param scanned records read
   * @param deleted records removed
   * @param complete false if it stopped at the size limit and must be repeated
   */
  public record Progress(long scanned, long deleted, boolean complete) {}

  private GcAction() {}

  /**
   * Adds the removals to {@code changes}, up to about {@code maxBytes} in all.
   *
   * @param reader a region snapshot
   */
  public static Progress collect(
      TxnChanges changes, EngineReader reader, byte[] encodedKey, long safePoint, long maxBytes) {
    byte[] lower = KeyCodec.appendTimestamp(encodedKey, safePoint);
    WriteRef write = new WriteRef();
    long scanned = 0;
    long deleted = 0;
    boolean changeSeen = false;
    long newestDelete = 0;
    try (PrefixCursor writes = reader.versionCursor()) {
      for (boolean valid = writes.seek(lower, encodedKey.length); valid; valid = writes.next()) {
        if (changes.sizeBytes() >= maxBytes) {
          return new Progress(scanned, deleted, false);
        }
        scanned++;
        long commitTs = KeyCodec.timestamp(writes.key());
        write.parse(writes.value());
        if (!changeSeen && write.type().changesValue()) {
          changeSeen = true;
          newestDelete = write.type() == WriteType.DELETE ? commitTs : 0;
          continue;
        }
        deleted++;
        remove(changes, encodedKey, commitTs, write);
      }
    }
    if (newestDelete != 0) {
      deleted++;
      changes.deleteWrite(encodedKey, newestDelete);
    }
    return new Progress(scanned, deleted, true);
  }

  private static void remove(TxnChanges changes, byte[] encodedKey, long commitTs, WriteRef write) {
    changes.deleteWrite(encodedKey, commitTs);
    if (write.type() == WriteType.PUT && !write.hasShortValue()) {
      changes.deleteValue(encodedKey, write.startTs());
    }
  }
}
