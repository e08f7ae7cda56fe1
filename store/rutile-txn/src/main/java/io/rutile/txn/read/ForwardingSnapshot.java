package io.rutile.txn.read;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.HotRow;
import io.rutile.region.Buckets;
import io.rutile.region.RegionSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * A region snapshot that says what another one says. It belongs to whoever took that one: closing
 * it closes nothing.
 */
public abstract class ForwardingSnapshot extends ForwardingReader implements RegionSnapshot {
  private final RegionSnapshot snapshot;

  protected ForwardingSnapshot(RegionSnapshot snapshot) {
    super(snapshot);
    this.snapshot = snapshot;
  }

  @Override
  public void keep(Cf cf, byte[] key, HotRow row) {
    snapshot.keep(cf, key, row);
  }

  @Override
  public long regionId() {
    return snapshot.regionId();
  }

  @Override
  public byte[] startKey() {
    return snapshot.startKey();
  }

  @Override
  public byte[] endKey() {
    return snapshot.endKey();
  }

  @Override
  public long term() {
    return snapshot.term();
  }

  @Override
  public long dataVersion() {
    return snapshot.dataVersion();
  }

  @Override
  public long lastIndex() {
    return snapshot.lastIndex();
  }

  @Override
  public boolean maxTsSynced() {
    return snapshot.maxTsSynced();
  }

  @Override
  public @Nullable Buckets buckets() {
    return snapshot.buckets();
  }

  @Override
  public long flashbackStartTs() {
    return snapshot.flashbackStartTs();
  }

  @Override
  public SortedTree<byte[]> unreplicatedLocks() {
    return snapshot.unreplicatedLocks();
  }

  @Override
  public void close() {
    // The snapshot belongs to the task.
  }
}
