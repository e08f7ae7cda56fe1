package io.rutile.txn.command.action;

import io.rutile.base.bytes.Bytes;
import io.rutile.region.OldValue;
import io.rutile.txn.mvcc.VersionedWrite;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * Computes last-change hints. A hint points from a Lock or Rollback record, which changes no value,
 * to the latest older Put or Delete.
 */
final class LastChanges {
  private LastChanges() {}

  /** The hint for a record that directly follows the key's newest record, which may be null. */
  static LastChange after(@Nullable VersionedWrite newest) {
    if (newest == null) {
      return LastChange.NOT_EXIST;
    }
    if (newest.write().type().changesValue()) {
      return new LastChange.Exist(newest.commitTs(), 1);
    }
    return newest.write().lastChange() instanceof LastChange.Exist exist
        ? new LastChange.Exist(exist.timestamp(), exist.versions() + 1)
        : newest.write().lastChange();
  }

  /**
   * The old value of a key that is about to be prewritten.
   *
   * @param newest the key's newest record; null if there is none or it was not read
   * @param lastChange the key's last-change hint
   */
  static OldValue oldValue(byte[] key, @Nullable VersionedWrite newest, LastChange lastChange) {
    if (newest != null && newest.write().gcFence() == null) {
      if (newest.write().type() == WriteType.DELETE) {
        return new OldValue.Known(key, Bytes.EMPTY);
      }
      if (newest.write().type() == WriteType.PUT) {
        byte[] value = newest.write().shortValue();
        return value == null
            ? new OldValue.Long(key, newest.write().startTs())
            : new OldValue.Known(key, value);
      }
    }
    return switch (lastChange) {
      case LastChange.Unknown _ -> new OldValue.Unknown(key);
      case LastChange.NotExist _ -> new OldValue.Known(key, Bytes.EMPTY);
      case LastChange.Exist(long commitTs, long _) -> new OldValue.Version(key, commitTs);
    };
  }
}
