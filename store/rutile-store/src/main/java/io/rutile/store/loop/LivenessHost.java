package io.rutile.store.loop;

import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.transport.RaftTransport;
import java.util.List;

/** Connects store liveness to the transport and the store loops. Stateless. */
record LivenessHost(RaftTransport transport, List<Mailbox<StoreCommand>> loops, StoreContext store)
    implements StoreLiveness.Host {
  @Override
  public void send(Heartbeat heartbeat) {
    transport.sendHeartbeat(heartbeat);
  }

  @Override
  public void onViewChanged() {
    loops.forEach(loop -> loop.offer(new StoreCommand.LivenessChanged()));
  }

  @Override
  public void onDown(long storeId) {
    store.metrics().messages().recordStoreDown(storeId);
  }

  @Override
  public boolean sharesRegionWith(long storeId) {
    return store.directory().hasPeerOn(storeId);
  }
}
