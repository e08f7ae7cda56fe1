package io.rutile.store.loop;

import io.rutile.store.agent.Mailbox;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.transport.RaftTransport;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * The mailboxes that a store loop writes to. Regions are spread over loops and apply workers by ID.
 *
 * @param transport the transport to other stores
 * @param compactLog drops log entries after a sync of the engine
 * @param onTick runs after each tick, with the loop's index
 */
public record LoopLinks(
    List<Mailbox<StoreCommand>> loops,
    List<Mailbox<ApplyCommand>> applies,
    Mailbox<LogCommand> logWriter,
    PeerLoader peerLoader,
    RaftTransport transport,
    Consumer<LogCommand.Compact> compactLog,
    IntConsumer onTick) {

  public Mailbox<StoreCommand> loopOf(long regionId) {
    return loops.get(RegionSpread.indexOf(regionId, loops.size()));
  }

  public Mailbox<ApplyCommand> applyOf(long regionId) {
    return applies.get(RegionSpread.indexOf(regionId, applies.size()));
  }
}
