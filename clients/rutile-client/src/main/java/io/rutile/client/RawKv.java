package io.rutile.client;

import io.rutile.client.internal.raw.RawOps;
import io.rutile.client.internal.route.Entry;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Raw keys: faster than transactions, but without versions, and atomic only one key at a time.
 * Scans and batches are not snapshots, and a batch that fails may have been written in part.
 *
 * <p>Raw and transactional keys do not see each other. Without a keyspace they share the stores'
 * key range, so use a cluster for only one of the two kinds, or keep their prefixes apart.
 *
 * <p>A write whose response is lost is sent again. It can therefore take effect twice, and
 * overwrite a concurrent write to the same key. Use {@link #atomic} where that matters.
 *
 * <p>Immutable and thread-safe.
 */
public final class RawKv implements KeyReader {
  private final RawOps ops;
  private final Calls calls;
  private final long ttlSeconds;

  RawKv(RawOps ops, Calls calls, long ttlSeconds) {
    this.ops = ops;
    this.calls = calls;
    this.ttlSeconds = ttlSeconds;
  }

  /**
   * Returns a view whose puts and deletes, except {@link #deleteRange}, are linearizable with
   * {@link #compareAndSwap}. Use it for every write to a key that is also swapped. Its writes are
   * never resent: a lost response is an {@link UndeterminedException}.
   */
  public RawKv atomic() {
    return new RawKv(new RawOps(ops.router(), ops.timeout(), true), calls, ttlSeconds);
  }

  /**
   * Returns a view whose puts and swaps write keys that expire after {@code ttl}, rounded up to
   * whole seconds. The stores need {@code storage.enable-ttl}, or they reject these writes.
   */
  public RawKv withTtl(Duration ttl) {
    Duration checked = Calls.requirePositive("TTL", ttl);
    return new RawKv(ops, calls, checked.getSeconds() + Integer.signum(checked.getNano()));
  }

  /** Returns a view that overrides {@link ClientOptions#withTimeout}. */
  public RawKv withTimeout(Duration limit) {
    Duration timeout = Calls.requirePositive("timeout", limit);
    return new RawKv(new RawOps(ops.router(), timeout, ops.atomic()), calls, ttlSeconds);
  }

  /** Returns a view whose futures complete on the I/O threads instead of the client's executor. */
  RawKv direct() {
    return new RawKv(ops, Calls.DIRECT, ttlSeconds);
  }

  @Override
  public Optional<Bytes> get(Bytes key) {
    return Calls.toValue(Calls.await(ops.get(key.array())));
  }

  @Override
  public CompletableFuture<Optional<Bytes>> getAsync(Bytes key) {
    return calls.async(ops.get(key.array()), Calls::toValue);
  }

  @Override
  public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
    return Calls.toValueMap(Calls.await(ops.getAll(Calls.toArrays(keys))));
  }

  @Override
  public CompletableFuture<Map<Bytes, Bytes>> getAllAsync(Collection<Bytes> keys) {
    return calls.async(ops.getAll(Calls.toArrays(keys)), Calls::toValueMap);
  }

  @Override
  public Scan scan(Range range) {
    return new Scan(calls, ops::scan, range);
  }

  /** Returns the remaining TTL of a key, or empty if the key does not exist or never expires. */
  public Optional<Duration> ttl(Bytes key) {
    return toTtl(Calls.await(ops.ttlSeconds(key.array())));
  }

  /** Like {@link #ttl}, without blocking. */
  public CompletableFuture<Optional<Duration>> ttlAsync(Bytes key) {
    return calls.async(ops.ttlSeconds(key.array()), RawKv::toTtl);
  }

  private static Optional<Duration> toTtl(Optional<Long> seconds) {
    return seconds.filter(left -> left != RawOps.NO_TTL).map(Duration::ofSeconds);
  }

  /** Sets the value of a key. When this returns, the write is durable on a majority of replicas. */
  public void put(Bytes key, Bytes value) {
    Calls.awaitWrite(ops.put(key.array(), value.array(), ttlSeconds));
  }

  /** Short for {@code withTtl(ttl).put(key, value)}. */
  public void put(Bytes key, Bytes value, Duration ttl) {
    withTtl(ttl).put(key, value);
  }

  /**
   * Like {@link #put(Bytes, Bytes)}, without blocking. Overlapping writes may apply in any order.
   */
  public CompletableFuture<Void> putAsync(Bytes key, Bytes value) {
    return calls.asyncVoid(ops.put(key.array(), value.array(), ttlSeconds));
  }

  /** Sets the values of many keys, in parallel batches. */
  public void putAll(Map<Bytes, Bytes> values) {
    Calls.awaitWrite(ops.putAll(entries(values), ttlSeconds));
  }

  /** Like {@link #putAll}, without blocking. */
  public CompletableFuture<Void> putAllAsync(Map<Bytes, Bytes> values) {
    return calls.async(ops.putAll(entries(values), ttlSeconds));
  }

  private static List<Entry> entries(Map<Bytes, Bytes> values) {
    return values.entrySet().stream()
        .map(entry -> new Entry(entry.getKey().array(), entry.getValue().array()))
        .toList();
  }

  /** Deletes a key if it exists. */
  public void delete(Bytes key) {
    Calls.awaitWrite(ops.delete(key.array()));
  }

  /** Like {@link #delete}, without blocking. */
  public CompletableFuture<Void> deleteAsync(Bytes key) {
    return calls.asyncVoid(ops.delete(key.array()));
  }

  /** Deletes many keys, in parallel batches. */
  public void deleteAll(Collection<Bytes> keys) {
    Calls.awaitWrite(ops.deleteAll(Calls.toArrays(keys)));
  }

  /** Like {@link #deleteAll}, without blocking. */
  public CompletableFuture<Void> deleteAllAsync(Collection<Bytes> keys) {
    return calls.async(ops.deleteAll(Calls.toArrays(keys)));
  }

  /** Deletes all keys of a range, region by region, without reading them. */
  public void deleteRange(Range range) {
    Calls.awaitWrite(ops.deleteRange(range.start().array(), range.end().array()));
  }

  /** Like {@link #deleteRange}, without blocking. */
  public CompletableFuture<Void> deleteRangeAsync(Range range) {
    return calls.async(ops.deleteRange(range.start().array(), range.end().array()));
  }

  /**
   * Sets the value of a key if its current value is the expected one, in one atomic step. Other
   * writes to the key must go through {@link #atomic}.
   *
   * @param expected empty to require that the key does not exist
   * @throws UndeterminedException if the response was lost; a swap is never resent
   */
  public SwapResult compareAndSwap(Bytes key, Optional<Bytes> expected, Bytes value) {
    return Calls.awaitWrite(swap(key, expected, value));
  }

  /** Like {@link #compareAndSwap}, without blocking. */
  public CompletableFuture<SwapResult> compareAndSwapAsync(
      Bytes key, Optional<Bytes> expected, Bytes value) {
    return calls.async(swap(key, expected, value));
  }

  private CompletableFuture<SwapResult> swap(Bytes key, Optional<Bytes> expected, Bytes value) {
    return ops.compareAndSwap(key.array(), expected.map(Bytes::array), value.array(), ttlSeconds)
        .thenApply(swap -> new SwapResult(swap.swapped(), Calls.toValue(swap.found())));
  }
}
