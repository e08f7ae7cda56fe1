package io.rutile.txn.read;

import io.rutile.engine.api.Cf;
import io.rutile.region.RegionSnapshot;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A region snapshot that knows some values already: those that the reads of one task said they
 * would get, looked up together because that is cheaper. The reads come in the order of the keys,
 * so the next known value is compared with what is asked; whatever else is asked goes to the
 * snapshot. Owned by the thread that runs the task; closing it closes nothing.
 */
final class PrefetchedSnapshot extends ForwardingSnapshot {
  private final Cf cf;
  private final List<byte[]> keys;
  private final byte[] @Nullable [] values;
  private int current;

  PrefetchedSnapshot(RegionSnapshot snapshot, Cf cf, List<byte[]> keys) {
    super(snapshot);
    this.cf = cf;
    this.keys = keys;
    this.values = snapshot.multiGet(cf, keys);
  }

  /** The read that comes now said the key of that position. */
  void moveTo(int position) {
    current = position;
  }

  @Override
  public byte @Nullable [] get(Cf family, byte[] key) {
    return family == cf && current < values.length && Arrays.equals(key, keys.get(current))
        ? values[current]
        : super.get(family, key);
  }
}
