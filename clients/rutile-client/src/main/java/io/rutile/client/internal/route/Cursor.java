package io.rutile.client.internal.route;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The position of a scan. The next page may be asked for only when the previous one has arrived.
 */
public interface Cursor {
  /** The next entries; empty only at the end. */
  CompletableFuture<List<Entry>> nextPage();

  /**
   * Must be called before the application sees an entry. The call also covers all earlier entries.
   */
  default void onSeen(Entry entry) {}

  /** All remaining entries. */
  default CompletableFuture<List<Entry>> readAll() {
    List<Entry> all = new ArrayList<>();
    return Futures.repeat(() -> nextPage().thenApply(page -> !all.addAll(page)))
        .thenApply(done -> {
          if (!all.isEmpty()) {
            onSeen(all.get(all.size() - 1));
          }
          return all;
        });
  }
}
