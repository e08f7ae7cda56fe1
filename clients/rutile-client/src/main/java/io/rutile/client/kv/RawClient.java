package io.rutile.client.kv;

import io.rutile.base.clock.Clock;
import io.rutile.client.internal.raw.RawOps;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Router;
import io.rutile.client.pd.PdClient;
import io.rutile.rpc.channel.ChannelPool;
import java.util.List;
import java.util.Optional;

/**
 * A RawKV client. Single-key operations are atomic. A write is retried if its response is lost,
 * except for compare-and-swap and for puts and deletes with {@code forCas} set, which fail with
 * UNDETERMINED. Methods block, copy their arguments and throw {@link KvException} or {@link
 * io.rutile.client.pd.PdException}. Thread-safe.
 *
 * @deprecated Use {@link io.rutile.client.Rutile#raw}.
 */
@Deprecated(since = "0.3.0")
public final class RawClient {
  /** A key and its value. */
  public record Pair(byte[] key, byte[] value) {}

  /**
   * The result of a compare-and-swap.
   *
   * @param found the previous value, if any
   */
  public record SwapResult(boolean swapped, Optional<byte[]> found) {}

  private final RawOps plain;
  private final RawOps atomic;

  public RawClient(ChannelPool channels, PdClient pd, KeyMode mode, Clock clock) {
    Router router = Legacy.router(channels, pd, mode, clock);
    this.plain = new RawOps(router, Legacy.TIMEOUT, false);
    this.atomic = new RawOps(router, Legacy.TIMEOUT, true);
  }

  public Optional<byte[]> get(byte[] key) {
    return Legacy.read(plain.get(key.clone()));
  }

  /** Writes a value; {@code ttlSeconds} is 0 for no expiry. */
  public void put(byte[] key, byte[] value, long ttlSeconds, boolean forCas) {
    Legacy.write((forCas ? atomic : plain).put(key.clone(), value.clone(), ttlSeconds));
  }

  public void put(byte[] key, byte[] value) {
    put(key, value, RawOps.NO_TTL, false);
  }

  public void delete(byte[] key, boolean forCas) {
    Legacy.write((forCas ? atomic : plain).delete(key.clone()));
  }

  /**
   * Writes {@code value} if the current value is {@code expected}. An empty {@code expected}
   * requires that the key does not exist.
   */
  public SwapResult compareAndSwap(byte[] key, Optional<byte[]> expected, byte[] value) {
    RawOps.Swap swap =
        Legacy.write(
            atomic.compareAndSwap(
                key.clone(), expected.map(byte[]::clone), value.clone(), RawOps.NO_TTL));
    return new SwapResult(swap.swapped(), swap.found());
  }

  /** Returns the key-value pairs of the keys that exist. */
  public List<Pair> batchGet(List<byte[]> keys) {
    return Legacy.pairs(plain.getAll(Legacy.copyAll(keys)));
  }

  /** Writes all pairs. Atomic only within a region: after any failure, some may be written. */
  public void batchPut(List<Pair> pairs) {
    List<Entry> entries =
        pairs.stream().map(pair -> new Entry(pair.key().clone(), pair.value().clone())).toList();
    Legacy.write(plain.putAllByRegion(entries));
  }

  /**
   * Returns up to {@code limit} key-value pairs in [start, end), in key order. An empty {@code end}
   * means unbounded.
   */
  public List<Pair> scan(byte[] start, byte[] end, int limit) {
    return Legacy.scan(plain::scan, start, end, limit);
  }

  /** Deletes [start, end), region by region: after any failure, some of it may be deleted. */
  public void deleteRange(byte[] start, byte[] end) {
    Legacy.write(plain.deleteRange(start.clone(), end.clone()));
  }
}
