package io.rutile.store.loop;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.store.apply.ApplyListener;
import io.rutile.store.apply.RegionHash;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.StoreCommand;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns apply workers' events into commands for the store loops. Thread-safe.
 *
 * @param toLoop sends a command to the loop of its region
 */
record ApplyNotifier(Consumer<StoreCommand> toLoop, Quarantine quarantine)
    implements ApplyListener {
  @Override
  public void hashComputed(long regionId, long peerId, long index, @Nullable RegionHash hash) {
    toLoop.accept(new PeerCommand.HashComputed(regionId, peerId, index, hash));
  }

  @Override
  public void catchUp(long sourceId, long targetId, long commit, List<Entry> entries) {
    toLoop.accept(new StoreCommand.CatchUp(sourceId, targetId, commit, entries));
  }

  @Override
  public void dataMissing(long regionId) {
    toLoop.accept(new PeerCommand.DataMissing(regionId));
  }

  @Override
  public boolean readFailed(long regionId, RuntimeException failure) {
    return quarantine.onReadFailure(regionId, failure);
  }

  @Override
  public void unfreeze(long sourceId) {
    toLoop.accept(new PeerCommand.Unfreeze(sourceId));
  }
}
