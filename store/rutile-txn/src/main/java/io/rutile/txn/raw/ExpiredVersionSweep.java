package io.rutile.txn.raw;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.region.Modify;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.gc.GarbageSweep;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the expired versions of API V2 raw keys that can be removed without a GC safe point: a
 * key's oldest versions, as long as each is expired or a deletion. They are removed oldest first,
 * so no older version is ever exposed.
 *
 * <p>An expired version that is newer than a live version is an overwrite, and is kept until the GC
 * safe point passes it, like any other overwrite. Otherwise a changefeed that resumed between the
 * two versions would keep the older value forever. Missing the versions that are removed here does
 * a changefeed no harm, since it ends up with no live value either way.
 *
 * <p>The safe point passed in is the timestamp of the newest version that may be removed. No write
 * may be in flight below it.
 */
final class ExpiredVersionSweep implements GarbageSweep {
  @Override
  public Batch next(RegionSnapshot snapshot, byte[] from, Params params) {
    Run run = new Run(params);
    RawVersionSweep.scan(snapshot, from, run::scan);
    return new Batch(
        run.modifies, run.bytes, run.next, run.scanned, run.modifies.size(), run.nextGarbageTs);
  }

  /** The state of one batch. Owned by one thread. */
  private static final class Run {
    private final Params params;
    private final List<Modify> modifies = new ArrayList<>();
    private long bytes;
    private long scanned;
    private int keys;
    private long nextGarbageTs = TimeStamp.MAX;
    private byte @Nullable [] next;

    Run(Params params) {
      this.params = params;
    }

    void scan(EngineIterator versions) {
      while (versions.valid() && next == null) {
        byte[] key = KeyCodec.truncateTimestamp(versions.key());
        boolean full =
            keys >= params.maxKeys()
                || bytes >= params.maxBytes()
                || scanned >= params.maxScanned();
        if (full || !scanVersions(versions, key)) {
          next = key;
        }
      }
    }

    /** Scans a key's versions, newest first. False if the removable ones overflow the batch. */
    private boolean scanVersions(EngineIterator versions, byte[] key) {
      Deque<byte[]> oldestFirst = new ArrayDeque<>();
      long capacity = Math.max(1, (params.maxBytes() - bytes) / versions.key().length);
      boolean anyExpired = false;
      boolean complete = true;
      long blockedUntil = TimeStamp.MAX;
      for (; versions.valid() && KeyCodec.isVersionOf(versions.key(), key); versions.next()) {
        scanned++;
        byte[] version = versions.key();
        long ts = KeyCodec.timestamp(version);
        RawValue rawValue = RawFormatV2.INSTANCE.visibleValue(versions.value(), 0);
        if (Long.compareUnsigned(ts, params.safePoint()) > 0
            || (rawValue != null
                && !RawFormat.isExpired(rawValue.expireSeconds(), params.nowSeconds()))) {
          oldestFirst.clear();
          anyExpired = false;
          complete = true;
          blockedUntil = rawValue == null ? ts : removableAt(ts, rawValue.expireSeconds());
        } else {
          anyExpired |= rawValue != null;
          oldestFirst.addFirst(version);
          if (oldestFirst.size() > capacity) {
            oldestFirst.removeLast();
            complete = false;
          }
        }
      }
      nextGarbageTs =
          Long.compareUnsigned(blockedUntil, nextGarbageTs) < 0 ? blockedUntil : nextGarbageTs;
      if (!anyExpired) {
        return true;
      }
      keys++;
      for (byte[] version : oldestFirst) {
        modifies.add(new Modify.Delete(Cf.DEFAULT, version));
        bytes += version.length;
      }
      return complete;
    }

    private static long removableAt(long ts, long expireSeconds) {
      long expireMillis = TimeUnit.SECONDS.toMillis(expireSeconds);
      return expireMillis <= 0 || expireMillis > TimeStamp.physicalMillis(Long.MAX_VALUE)
          ? TimeStamp.MAX
          : Math.max(ts, TimeStamp.compose(expireMillis, 0));
    }
  }
}
