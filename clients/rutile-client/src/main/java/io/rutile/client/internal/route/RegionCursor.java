package io.rutile.client.internal.route;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;
import static io.rutile.client.internal.route.ResponseLimit.SHORT_READ_ENTRIES;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.KvPair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Scans a range page by page and region by region, in either direction. The protocol limits a page
 * by entry count, so the count is adapted to the entry sizes seen so far to keep pages near {@link
 * #PAGE_BYTES}. If later entries are larger and a page exceeds the {@link ResponseLimit}, the page
 * is read again with a lower count.
 */
public final class RegionCursor implements Cursor {
  private static final int PAGE_BYTES = 1 << 20;
  private static final int FIRST_PAGE_ENTRIES = 32;

  private static final int MAX_PAGE_ENTRIES = 4096;

  /**
   * TiKV needs an upper bound for a reverse scan. This key sorts above all keys within TiKV's size
   * limit of 8 KiB.
   */
  private static final byte[] ABOVE_ALL_KEYS = new byte[(8 << 10) + 1];

  static {
    Arrays.fill(ABOVE_ALL_KEYS, (byte) 0xFF);
  }

  /**
   * The bounds and limit of one scan request. In a reverse scan, {@code from} is the upper bound.
   *
   * @param useSharedStream whether the request may use the batch stream that all requests share
   */
  public record Page(ByteString from, ByteString to, int limit, boolean useSharedStream) {
    public <Q extends MessageLite, R> Rpc<Q, R> selectRpc(Rpc<Q, R> scan) {
      return useSharedStream ? scan : ResponseLimit.withLimit(scan, limit);
    }
  }

  /** One attempt to read a page. */
  @FunctionalInterface
  public interface PageReader {
    /** Yields empty if the page must be read again. */
    CompletableFuture<Optional<List<KvPair>>> read(Route route, Page page, Backoff backoff);
  }

  private final Router router;
  private final Duration timeout;
  private final PageReader reader;
  private final boolean reverse;

  /** The range that remains to be read, as request keys. */
  private byte[] start;

  private byte[] end;
  private long remaining;
  private int pageEntries;
  private boolean firstPage = true;

  public RegionCursor(Router router, ScanSpec spec, Duration timeout, PageReader reader) {
    this.router = router;
    this.timeout = timeout;
    this.reader = reader;
    this.reverse = spec.reverse();
    this.start = router.keyspace().toRequestKey(spec.start());
    byte[] bound = router.keyspace().toRequestEndKey(spec.end());
    this.end = reverse && bound.length == 0 ? ABOVE_ALL_KEYS : bound;
    this.remaining = spec.isEmpty() ? 0 : spec.limit();
    this.pageEntries = remaining <= SHORT_READ_ENTRIES ? SHORT_READ_ENTRIES : FIRST_PAGE_ENTRIES;
  }

  @Override
  public CompletableFuture<List<Entry>> nextPage() {
    return Futures.retry(() -> {
      if (remaining == 0 || (end.length > 0 && Bytes.compare(start, end) >= 0)) {
        return Futures.finish(List.of());
      }
      Backoff backoff = router.backoff(timeout);
      return Futures.retry(() -> locate(backoff).thenCompose(route -> read(route, backoff)))
          .thenApply(page -> page.isEmpty() ? Optional.empty() : Optional.of(page));
    });
  }

  private CompletableFuture<Route> locate(Backoff backoff) {
    RegionCache regions = router.regions();
    return reverse ? regions.locateBefore(end, backoff) : regions.locate(start, backoff);
  }

  /** Reads one page, clamping its bounds because TiKV rejects bounds outside the region. */
  private CompletableFuture<Optional<List<Entry>>> read(Route route, Backoff backoff) {
    ByteString lower = unsafeWrap(route.contains(start) ? start : route.start());
    ByteString upper = unsafeWrap(Bytes.smallerEnd(end, route.end()));
    int limit = (int) Math.min(pageEntries, remaining);
    boolean useSharedStream = firstPage && ResponseLimit.isShort(limit, backoff);
    firstPage = false;
    Page page = new Page(reverse ? upper : lower, reverse ? lower : upper, limit, useSharedStream);
    return reader
        .read(route, page, backoff)
        .exceptionallyCompose(failure -> {
          pageEntries = ResponseLimit.shrink(limit);
          return limit > 1 && ResponseLimit.isExceeded(failure)
              ? completedFuture(Optional.empty())
              : failedFuture(failure);
        })
        .thenApply(response -> {
          if (response.isEmpty() && limit > SHORT_READ_ENTRIES) {
            pageEntries =
                ResponseLimit.shrink(
                    limit); // The store may have rejected the page for lack of memory.
          }
          return response.map(pairs -> advance(route, pairs, limit));
        });
  }

  private List<Entry> advance(Route route, List<KvPair> pairs, int limit) {
    remaining -= pairs.size();
    if (pairs.size() == limit) {
      skipThrough(pairs.get(limit - 1).getKey().toByteArray());
    } else {
      skipRegion(route);
    }
    List<Entry> entries = new ArrayList<>(pairs.size());
    long bytes = 1;
    for (KvPair pair : pairs) {
      entries.add(Entry.of(pair, router.keyspace()));
      bytes += pair.getKey().size() + pair.getValue().size();
    }
    if (!pairs.isEmpty()) {
      long entriesPerPage = Math.max(1, (long) PAGE_BYTES * pairs.size() / bytes);
      pageEntries = (int) Math.min(entriesPerPage, Math.min(4 * pageEntries, MAX_PAGE_ENTRIES));
    }
    return entries;
  }

  private void skipThrough(byte[] key) {
    if (!reverse) {
      start = Bytes.next(key);
    } else if (key.length > 0) {
      end = key;
    } else {
      remaining = 0;
    }
  }

  private void skipRegion(Route route) {
    if (reverse ? route.contains(start) : route.reaches(end)) {
      remaining = 0;
    } else if (reverse) {
      end = route.start();
    } else {
      start = route.end();
    }
  }
}
