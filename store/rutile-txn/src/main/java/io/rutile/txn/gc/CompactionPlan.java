package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/**
 * The ranges that several regions want compacted. A compaction rewrites whole SST files, and small
 * regions share theirs, so ranges that lie close together are compacted as one. Owned by the GC
 * worker.
 */
final class CompactionPlan {
  /** Uncompressed bytes of about two SST files, which two compactions would rewrite anyway. */
  static final long MAX_JOINED_BYTES = 256L << 20;

  record Span(Cf cf, byte[] start, byte[] end) {}

  private final List<Span> wanted = new ArrayList<>();

  /** Adds a range that overlaps no other one of its column family. */
  void add(Cf cf, byte[] start, byte[] end) {
    wanted.add(new Span(cf, start, end));
  }

  /** The compactions to run, in key order within each column family. */
  Deque<Span> joined(KvEngine engine, long maxJoinedBytes) {
    wanted.sort(
        Comparator.comparing((Span span) -> span.cf() != Cf.WRITE)
            .thenComparing(Span::start, Bytes.ORDER));
    Deque<Span> joined = new ArrayDeque<>();
    for (Span span : wanted) {
      Span last = joined.peekLast();
      if (last != null
          && last.cf() == span.cf()
          && engine.approximateSize(span.cf(), last.start(), span.end()) <= maxJoinedBytes) {
        joined.removeLast();
        joined.add(new Span(span.cf(), last.start(), span.end()));
      } else {
        joined.add(span);
      }
    }
    return joined;
  }
}
