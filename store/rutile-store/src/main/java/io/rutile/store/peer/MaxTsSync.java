package io.rutile.store.peer;

import io.rutile.base.error.Async;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Brings a leader's max_ts up to the timestamp oracle, so that no commit comes before a read that
 * others have served. Owned by: store loop; the oracle's answers come on any thread.
 */
final class MaxTsSync {
  private final Replica replica;
  private final Leadership leadership;
  private final AtomicBoolean asked = new AtomicBoolean();

  MaxTsSync(Replica replica, Leadership leadership) {
    this.replica = replica;
    this.leadership = leadership;
  }

  void tick() {
    if (leadership.leading() && !leadership.maxTsSynced() && !asked.get()) {
      ask();
    }
  }

  /** The region has taken in a range, of whose reads this leader knows nothing. */
  void onRangeGrown() {
    if (leadership.leading()) {
      leadership.maxTsBehind();
      ask();
    }
  }

  void ask() {
    StoreContext store = replica.store();
    PeerHost host = replica.host();
    long regionId = replica.regionId();
    long round = leadership.maxTsRound();
    asked.set(true);
    Async.whenComplete(
        store.pd().tso(),
        (timestamp, failure) -> {
          if (timestamp != null) {
            store.hooks().raiseMaxTs(timestamp);
            host.post(regionId, new PeerCommand.MaxTsSynced(regionId, round));
          } else {
            asked.set(false); // the next tick asks again
          }
        });
  }
}
