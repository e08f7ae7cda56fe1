package io.rutile.client.internal.route;

import io.rutile.base.bytes.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Drops some entries of a scan and changes the values of the others. The scan's limit applies to
 * the remaining entries. Calls must not overlap.
 */
public final class MappedCursor implements Cursor {
  private final Cursor source;
  private final Function<Entry, Optional<Entry>> mapper;
  private final boolean keysOnly;
  private long remaining;

  /**
   * The page being mapped. It stays set if the mapper throws, so that a retry does not skip the
   * page.
   */
  private Optional<List<Entry>> pendingPage = Optional.empty();

  /**
   * @param mapper must preserve the entry's key; receives the value even in a keys-only scan
   */
  public MappedCursor(
      Function<ScanSpec, Cursor> cursorFactory,
      ScanSpec spec,
      Function<Entry, Optional<Entry>> mapper) {
    this.source =
        cursorFactory.apply(
            new ScanSpec(spec.start(), spec.end(), spec.reverse(), false, Long.MAX_VALUE));
    this.mapper = mapper;
    this.keysOnly = spec.keysOnly();
    this.remaining = spec.limit();
  }

  @Override
  public CompletableFuture<List<Entry>> nextPage() {
    return Futures.retry(() ->
        remaining == 0
            ? Futures.finish(List.of())
            : pendingPage
                .map(CompletableFuture::completedFuture)
                .orElseGet(source::nextPage)
                .thenApply(this::map));
  }

  /** Returns empty if the mapper drops every entry of the page. */
  private Optional<List<Entry>> map(List<Entry> page) {
    pendingPage = Optional.of(page);
    List<Entry> kept = new ArrayList<>();
    for (int i = 0; i < page.size() && kept.size() < remaining; i++) {
      mapper
          .apply(page.get(i))
          .ifPresent(entry -> kept.add(keysOnly ? new Entry(entry.key(), Bytes.EMPTY) : entry));
    }
    pendingPage = Optional.empty();
    remaining -= kept.size();
    return kept.isEmpty() && !page.isEmpty() ? Optional.empty() : Optional.of(kept);
  }

  @Override
  public void onSeen(Entry entry) {
    source.onSeen(entry);
  }
}
