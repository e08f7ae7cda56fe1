package io.rutile.txn.mvcc;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Lists the locks of a range in key order. */
public final class LockScanner {
  private LockScanner() {}

  /** Locks of [start, end) that {@code filter} takes, at most {@code limit}. */
  public static List<KeyLock> scan(
      RegionSnapshot snapshot,
      byte[] encodedStart,
      byte[] encodedEnd,
      Predicate<LockRecord> filter,
      int limit,
      ReadStatistics statistics) {
    List<KeyLock> found = new ArrayList<>();
    try (EngineIterator iterator =
        snapshot.iterator(Cf.LOCK, encodedStart, encodedEnd, ReadOptions.DEFAULT)) {
      boolean valid = iterator.seek(encodedStart);
      statistics.lock().seek++;
      while (valid && found.size() < limit) {
        LockRecord record = LockCodec.decode(iterator.value());
        if (filter.test(record)) {
          found.add(new KeyLock(iterator.key(), record));
          statistics.lock().processedKeys++;
        }
        valid = iterator.next();
        statistics.lock().next++;
      }
    }
    return found;
  }
}
