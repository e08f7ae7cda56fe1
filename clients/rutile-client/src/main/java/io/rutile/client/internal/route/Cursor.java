package io.rutile.client.internal.route;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The position of a scan. Request the next page only after the previous one has arrived. */
public interface Cursor {
  /** Fetches the next page, which is empty only at the end of the scan. */
  CompletableFuture<List<Entry>> nextPage();

  /**
   * Records that the application has read this entry and all earlier ones. Must be called before
   * the entry is exposed to the application.
   */
  default void onSeen(Entry entry) {}

  /** Fetches all remaining entries. */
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
