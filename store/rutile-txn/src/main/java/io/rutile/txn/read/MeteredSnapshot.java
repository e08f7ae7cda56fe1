package io.rutile.txn.read;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.Cf;
import io.rutile.region.RegionSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * A region snapshot that reserves memory for every record that is looked up in it. Write commands
 * run on one, because they may keep what they look up: the values that a pessimistic lock returns,
 * the locks that block a prewrite. Owned by the thread that runs the command; closing it closes
 * nothing.
 */
public final class MeteredSnapshot extends ForwardingSnapshot {
  private final MemoryAccount memory;

  public MeteredSnapshot(RegionSnapshot snapshot, MemoryAccount memory) {
    super(snapshot);
    this.memory = memory;
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    byte[] value = super.get(cf, key);
    if (value != null) {
      memory.reserve(value.length);
    }
    return value;
  }
}
