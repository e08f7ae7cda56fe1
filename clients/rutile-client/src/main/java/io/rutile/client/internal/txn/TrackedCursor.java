package io.rutile.client.internal.txn;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.ScanSpec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Reports the range that a scan has exposed to the application. The range extends to the last entry
 * that the application has seen, or covers the whole scan if the entries ran out before the limit.
 * Prefetched entries that have not been seen do not count. Calls must not overlap.
 */
final class TrackedCursor implements Cursor {
  private final Cursor source;
  private final ScanSpec spec;
  private final Consumer<KeyRange> onRead;
  private long entries;

  TrackedCursor(Cursor source, ScanSpec spec, Consumer<KeyRange> onRead) {
    this.source = source;
    this.spec = spec;
    this.onRead = onRead;
  }

  @Override
  public CompletableFuture<List<Entry>> nextPage() {
    return source
        .nextPage()
        .thenApply(page -> {
          entries += page.size();
          if (page.isEmpty() && entries < spec.limit()) {
            onRead.accept(new KeyRange(spec.start(), spec.end()));
          }
          return page;
        });
  }

  @Override
  public void onSeen(Entry entry) {
    onRead.accept(
        spec.reverse()
            ? new KeyRange(entry.key(), spec.end())
            : new KeyRange(spec.start(), Bytes.next(entry.key())));
  }
}
