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
 * Reports the range that a scan has revealed to the application: up to the last entry that it has
 * seen, or all of it once the entries have run out before the limit. The rest of a page that was
 * fetched ahead does not count. Its calls follow one another.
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
