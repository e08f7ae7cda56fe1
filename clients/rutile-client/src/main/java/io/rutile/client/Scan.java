package io.rutile.client;

import io.rutile.base.error.Async;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.MappedCursor;
import io.rutile.client.internal.route.ScanSpec;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A lazy scan of a key range.
 *
 * <pre>{@code
 * for (KeyValue order : txn.scan(Range.prefix(Bytes.of("order/"))).reverse().limit(10)) {
 *   System.out.println(order);
 * }
 * }</pre>
 *
 * <p>Entries are fetched as they are consumed, about a megabyte at a time, so a range can be larger
 * than the heap. A scan holds nothing on the servers and needs no closing. It is immutable: {@link
 * #reverse}, {@link #limit} and {@link #keysOnly} return new scans, and every iteration reads
 * again.
 */
public final class Scan implements Iterable<KeyValue> {
  private final Calls calls;
  private final Function<ScanSpec, Cursor> source;
  private final ScanSpec spec;

  Scan(Calls calls, Function<ScanSpec, Cursor> source, Range range) {
    this(
        calls,
        source,
        new ScanSpec(range.start().array(), range.end().array(), false, false, Long.MAX_VALUE));
  }

  private Scan(Calls calls, Function<ScanSpec, Cursor> source, ScanSpec spec) {
    this.calls = calls;
    this.source = source;
    this.spec = spec;
  }

  /** Returns this scan in descending key order. A limit then counts from the end of the range. */
  public Scan reverse() {
    return with(new ScanSpec(spec.start(), spec.end(), true, spec.keysOnly(), spec.limit()));
  }

  /** Returns this scan without values, which saves reading and sending them. */
  public Scan keysOnly() {
    return with(new ScanSpec(spec.start(), spec.end(), spec.reverse(), true, spec.limit()));
  }

  /**
   * Returns this scan, ending after at most {@code entries} entries.
   *
   * @throws IllegalArgumentException if {@code entries} is negative
   */
  public Scan limit(long entries) {
    if (entries < 0) {
      throw new IllegalArgumentException("limit must not be negative: " + entries);
    }
    return with(spec.withLimit(entries));
  }

  private Scan with(ScanSpec newSpec) {
    return new Scan(calls, source, newSpec);
  }

  /** Returns this scan with each entry mapped, or dropped if {@code mapper} returns empty. */
  Scan mapped(Function<Entry, Optional<Entry>> mapper) {
    return new Scan(calls, outer -> new MappedCursor(source, outer, mapper), spec);
  }

  /**
   * Reads one page of at most {@code size} entries.
   *
   * <p>A token is URL-safe and can be handed to a browser. It holds only a position: however it is
   * altered, the page comes from this scan's range, and from the snapshot or transaction that this
   * scan reads. It is not encrypted, so it reveals the first or last key of a page that was shown.
   *
   * @param token a token from {@link Page#next} or {@link Page#previous}; null or empty for the
   *     first page
   * @throws IllegalArgumentException if {@code size} is not positive, or the token is malformed or
   *     points outside this scan's range
   * @throws IllegalStateException if this scan has a {@linkplain #limit limit}
   */
  public Page page(int size, @Nullable String token) {
    return Calls.await(readPage(size, token));
  }

  /** Like {@link #page}, without blocking. */
  public CompletableFuture<Page> pageAsync(int size, @Nullable String token) {
    return calls.async(readPage(size, token));
  }

  private CompletableFuture<Page> readPage(int size, @Nullable String token) {
    PageRequest request = new PageRequest(spec, size, token);
    return with(request.toScan()).readAll().thenApply(request::toPage);
  }

  /**
   * Starts the scan. The iterator blocks while it fetches a page; if that fails, it can be used
   * again and continues where it was.
   */
  @Override
  public Iterator<KeyValue> iterator() {
    return new PageIterator(source.apply(spec));
  }

  @Override
  public Spliterator<KeyValue> spliterator() {
    return Spliterators.spliteratorUnknownSize(
        iterator(), Spliterator.ORDERED | Spliterator.DISTINCT | Spliterator.NONNULL);
  }

  /** Starts the scan, as a lazy sequential stream. */
  public Stream<KeyValue> stream() {
    return StreamSupport.stream(spliterator(), false);
  }

  /** Reads all entries into an unmodifiable list. */
  public List<KeyValue> toList() {
    return Calls.await(readAll());
  }

  /** Like {@link #toList}, without blocking. */
  public CompletableFuture<List<KeyValue>> toListAsync() {
    return calls.async(readAll());
  }

  private CompletableFuture<List<KeyValue>> readAll() {
    return source
        .apply(spec)
        .readAll()
        .thenApply(all -> all.stream().map(Scan::toKeyValue).toList());
  }

  /**
   * Passes each entry to {@code action}, in order, on the client's executor. The next page is
   * fetched only after the previous one has been consumed. The scan stops if {@code action} throws
   * or the returned future is cancelled.
   */
  public CompletableFuture<Void> forEachAsync(Consumer<? super KeyValue> action) {
    Cursor cursor = source.apply(spec);
    CompletableFuture<Void> result = new CompletableFuture<>();
    Async.whenComplete(
        Futures.repeat(() ->
            calls.async(
                cursor.nextPage(),
                page -> {
                  for (int i = 0; i < page.size() && !result.isDone(); i++) {
                    cursor.onSeen(page.get(i));
                    action.accept(toKeyValue(page.get(i)));
                  }
                  return page.isEmpty() || result.isDone();
                })),
        (done, failure) -> Calls.complete(result, done, failure));
    return result;
  }

  private static KeyValue toKeyValue(Entry entry) {
    return new KeyValue(Bytes.wrap(entry.key()), Bytes.wrap(entry.value()));
  }

  private static final class PageIterator implements Iterator<KeyValue> {
    private final Cursor cursor;
    private List<Entry> page = List.of();
    private int position;
    private boolean ended;

    /**
     * The pending fetch. It is kept when a wait is interrupted, so that its page is not skipped.
     */
    private @Nullable CompletableFuture<List<Entry>> fetch;

    PageIterator(Cursor cursor) {
      this.cursor = cursor;
    }

    @Override
    public boolean hasNext() {
      if (position == page.size() && !ended) {
        if (fetch == null || fetch.isCompletedExceptionally()) {
          fetch = cursor.nextPage();
        }
        page = Calls.await(fetch);
        position = 0;
        fetch = null;
        ended = page.isEmpty();
      }
      if (!ended) {
        cursor.onSeen(page.get(position)); // Even the existence of the entry counts as a read.
      }
      return !ended;
    }

    @Override
    public KeyValue next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return toKeyValue(page.get(position++));
    }
  }
}
