package io.rutile.store.peer;

/** What keeps a peer's region sound and well cut beside serving it. Owned by: store loop. */
final class Maintenance {
  private final Replica replica;
  private final LeaderHandover handover;
  private final Consistency consistency;
  private final ForcedLeadership forced;
  private final LoadSplitter loadSplitter;
  private final Resupply resupply;

  Maintenance(
      Replica replica,
      LeaderHandover handover,
      Consistency consistency,
      ForcedLeadership forced,
      LoadSplitter loadSplitter,
      Resupply resupply) {
    this.replica = replica;
    this.handover = handover;
    this.consistency = consistency;
    this.forced = forced;
    this.loadSplitter = loadSplitter;
    this.resupply = resupply;
  }

  void tick() {
    forced.tick();
    loadSplitter.tick();
    resupply.tick();
  }

  void tickHibernated() {
    loadSplitter.tick();
  }

  boolean needsTicks() {
    return loadSplitter.isSampling();
  }

  /** The peer goes: nobody who waits is left waiting. */
  void close() {
    forced.close();
  }

  void on(PeerCommand.Maintenance command) {
    switch (command) {
      case PeerCommand.CheckConsistency check -> consistency.check(check);
      case PeerCommand.AskHashes ask -> consistency.ask(ask);
      case PeerCommand.HashComputed computed -> consistency.onComputed(computed);
      case PeerCommand.ForceLeader order -> forced.enter(order.failedStores(), order.done());
      case PeerCommand.DemoteFailed order -> forced.demote(order.failedVoters(), order.done());
      case PeerCommand.HandOver order -> {
        if (!handover.leave()) {
          order.nobody().run();
        }
      }
      case PeerCommand.DataMissing _ -> resupply.want();
      case PeerCommand.Bury order -> {
        replica.salvage();
        order.done().run();
      }
    }
  }
}
