package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the ranges that need compaction in several regions. A compaction rewrites whole SST
 * files, which small regions share, so nearby ranges are joined. Owned by the GC worker.
 */
final class CompactionPlan {
  /**
   * The maximum size of a joined range: about two SST files uncompressed, which two separate
   * compactions would rewrite anyway.
   */
  static final long MAX_JOINED_BYTES = 256L << 20;

  private final KvEngine engine;
  private final List<Compaction> compactions = new ArrayList<>();

  CompactionPlan(KvEngine engine) {
    this.engine = engine;
  }

  /** Adds a compaction, whose range must not overlap another one in the same CF. */
  void add(Compaction compaction) {
    compactions.add(compaction);
  }

  /** The compactions to run, in key order within each column family. */
  List<Compaction> joined(long maxJoinedBytes) {
    compactions.sort(
        Comparator.comparing((Compaction compaction) -> compaction.cf() != Cf.WRITE)
            .thenComparing(compaction -> compaction.range().start(), Bytes.ORDER));
    List<Compaction> joined = new ArrayList<>();
    for (Compaction next : compactions) {
      Compaction merged = joined.isEmpty() ? null : join(joined.getLast(), next, maxJoinedBytes);
      if (merged != null) {
        joined.removeLast();
      }
      joined.add(merged != null ? merged : next);
    }
    return joined;
  }

  private @Nullable Compaction join(Compaction first, Compaction second, long maxBytes) {
    if (first.cf() != second.cf()) {
      return null;
    }
    KeyRange range = new KeyRange(first.range().start(), second.range().end());
    long bytes = size(first.cf(), range);
    if (bytes > maxBytes) {
      return null;
    }
    double share = (garbageBytes(first) + garbageBytes(second)) / Math.max(1, bytes);
    return new Compaction(
        first.cf(), range, share, first.usesFilter(), first.overdue() || second.overdue());
  }

  private double garbageBytes(Compaction compaction) {
    return compaction.garbageShare() * size(compaction.cf(), compaction.range());
  }

  private long size(Cf cf, KeyRange range) {
    return engine.approximateSize(cf, range.start(), range.end());
  }
}
