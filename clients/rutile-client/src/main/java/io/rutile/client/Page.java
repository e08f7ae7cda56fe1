package io.rutile.client;

import java.util.List;
import java.util.Optional;

/**
 * One page of a scan, from {@link Scan#page}. A page token marks a position between keys, so writes
 * between two requests never cause other entries to be repeated or skipped. If all entries beyond
 * that position are deleted, the token's page is empty.
 *
 * @param entries the page's entries, in the scan's order; unmodifiable
 * @param next the token of the following page; empty on the last page
 * @param previous the token of the preceding page; empty on the first page
 */
public record Page(List<KeyValue> entries, Optional<String> next, Optional<String> previous) {
  /** Creates a page with a copy of the entries. */
  public Page {
    entries = List.copyOf(entries);
  }
}
