package io.rutile.client;

import java.util.List;
import java.util.Optional;

/**
 * One page of a scan, from {@link Scan#page}. A token marks a position between keys, so writes
 * between two requests make no other entry repeat or go missing. If they delete all entries beyond
 * it, its page is empty.
 *
 * @param entries the page's entries, in the scan's order; unmodifiable
 * @param next the token of the following page; empty on the last one
 * @param previous the token of the preceding page; empty on the first one
 */
public record Page(List<KeyValue> entries, Optional<String> next, Optional<String> previous) {
  /** Creates a page with a copy of the entries. */
  public Page {
    entries = List.copyOf(entries);
  }
}
