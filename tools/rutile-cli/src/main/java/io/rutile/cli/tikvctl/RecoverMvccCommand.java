package io.rutile.cli.tikvctl;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.DataKeys;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import java.util.Collection;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/**
 * {@code recover-mvcc}: repairs MVCC data after SST files were lost. It removes records whose value
 * is missing and locks of finished transactions, so no readable data is lost. Unreferenced values
 * are kept, since they may be RawKV data.
 */
@Command(
    name = "recover-mvcc",
    mixinStandardHelpOptions = true,
    description =
        "Removes MVCC records whose values are missing. Run it on every store of a"
            + " region before restarting any of them.")
final class RecoverMvccCommand implements Callable<Integer> {
  @ParentCommand TikvCtlCommand ctl;

  @ArgGroup(multiplicity = "1")
  RecoveryCommands.RegionSelection regions = new RecoveryCommands.RegionSelection();

  @Option(
      names = "--read-only",
      description = "Print the records that would be removed, without changing anything")
  boolean readOnly;

  private long removalCount;

  @Override
  public Integer call() {
    return ctl.withLocalStore(store -> {
      Collection<Long> selected = regions.selectedIds();
      for (long id : selected == null ? store.regions() : selected) {
        RegionLocalState state = store.region(id).local();
        if (state != null && state.getState() != PeerState.Tombstone) {
          recover(store.engine(), state.getRegion());
        }
      }
      ctl.print((readOnly ? "records to remove: " : "records removed: ") + removalCount);
    });
  }

  private void recover(KvEngine engine, Region region) {
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    try (WriteBatch removals = engine.newWriteBatch()) {
      try (EngineIterator writes = engine.iterator(Cf.WRITE, start, end, ReadOptions.DEFAULT)) {
        for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
          Write write = WriteCodec.decode(writes.value());
          byte[] row = KeyCodec.truncateTimestamp(writes.key());
          if (write.type() == WriteType.PUT
              && write.shortValue() == null
              && isValueMissing(engine, row, write.startTs())) {
            remove(removals, Cf.WRITE, writes.key(), "value is missing from the default CF");
          }
        }
      }
      try (EngineIterator locks = engine.iterator(Cf.LOCK, start, end, ReadOptions.DEFAULT)) {
        for (boolean valid = locks.seekToFirst(); valid; valid = locks.next()) {
          String reason =
              LockCodec.decode(locks.value()) instanceof Lock lock
                  ? removalReason(engine, locks.key(), lock)
                  : null;
          if (reason != null) {
            remove(removals, Cf.LOCK, locks.key(), reason);
          }
        }
      }
      if (!readOnly) {
        engine.write(removals, true);
      }
    }
  }

  private static boolean isValueMissing(KvEngine engine, byte[] row, long startTs) {
    return engine.get(Cf.DEFAULT, KeyCodec.appendTimestamp(row, startTs)) == null;
  }

  private static @Nullable String removalReason(KvEngine engine, byte[] row, Lock lock) {
    if (lock.type() == LockType.PUT
        && lock.shortValue() == null
        && isValueMissing(engine, row, lock.startTs())) {
      return "value is missing from the default CF";
    }
    byte[] newest = KeyCodec.appendTimestamp(row, -1);
    byte[] oldest = KeyCodec.appendTimestamp(row, lock.startTs() - 1);
    try (EngineIterator writes = engine.iterator(Cf.WRITE, newest, oldest, ReadOptions.DEFAULT)) {
      for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
        if (WriteCodec.decode(writes.value()).startTs() == lock.startTs()) {
          return "stale lock of a finished transaction";
        }
      }
    }
    return null;
  }

  private void remove(WriteBatch removals, Cf cf, byte[] key, String reason) {
    removalCount++;
    ctl.print(cf.wireName() + " cf " + KeyText.escape(key) + ": " + reason);
    removals.delete(cf, key);
  }
}
