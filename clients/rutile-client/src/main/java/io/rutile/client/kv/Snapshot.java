package io.rutile.client.kv;

import io.rutile.client.internal.txn.SnapshotReader;
import java.util.List;
import java.util.Optional;

/**
 * A read-only view of the data as of one timestamp.
 *
 * @deprecated Use {@link io.rutile.client.Snapshot}.
 */
@Deprecated(since = "0.3.0")
public final class Snapshot {
  private final SnapshotReader reader;

  Snapshot(SnapshotReader reader) {
    this.reader = reader;
  }

  public long timestamp() {
    return reader.timestamp();
  }

  public Optional<byte[]> get(byte[] key) {
    return Legacy.read(reader.get(key.clone()));
  }

  /** Returns the key-value pairs of the keys that exist, in no particular order. */
  public List<RawClient.Pair> batchGet(List<byte[]> keys) {
    return Legacy.pairs(reader.getAll(Legacy.copyAll(keys)));
  }

  /**
   * Returns up to {@code limit} key-value pairs in [start, end), in key order. An empty {@code end}
   * means unbounded.
   */
  public List<RawClient.Pair> scan(byte[] start, byte[] end, int limit) {
    return Legacy.scan(reader::scan, start, end, limit);
  }
}
