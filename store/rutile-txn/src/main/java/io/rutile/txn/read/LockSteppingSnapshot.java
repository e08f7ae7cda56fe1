package io.rutile.txn.read;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.NeighborLookup;
import io.rutile.region.RegionSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * A region snapshot that reads the locks of a large command in one forward pass. Owned by the
 * thread that runs the command; closing it closes only its cursor.
 */
public final class LockSteppingSnapshot extends ForwardingSnapshot {
  private final NeighborLookup locks;

  public LockSteppingSnapshot(RegionSnapshot snapshot) {
    super(snapshot);
    this.locks = new NeighborLookup(snapshot, Cf.LOCK);
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    return cf == Cf.LOCK && Bytes.inRange(key, startKey(), endKey())
        ? locks.get(key)
        : super.get(cf, key);
  }

  @Override
  public void close() {
    locks.close();
  }
}
