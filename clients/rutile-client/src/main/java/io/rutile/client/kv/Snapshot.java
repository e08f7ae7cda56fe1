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

  /** Values of those keys that exist, in no particular order. */
  public List<RawClient.Pair> batchGet(List<byte[]> keys) {
    return Legacy.pairs(reader.getAll(Legacy.copies(keys)));
  }

  /** At most {@code limit} pairs of [start, end) in order; an empty end for no bound. */
  public List<RawClient.Pair> scan(byte[] start, byte[] end, int limit) {
    return Legacy.scan(reader::scan, start, end, limit);
  }
}
