package io.rutile.pd.id;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.schedule.PeerIds;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class IdAllocatorTest {
  private static final String PATH = "/alloc_id";

  private final MetaKv meta = new MetaKv(new MemoryMetaStore(new ManualClock(0)));

  @Test
  void nextLeaderAllocatesHigherIdsFromPersistedStateAlone() {
    IdAllocator first = leader(0);
    first.allocate();
    long highest = first.allocate(3 * IdAllocator.STEP);

    assertThat(leader(0).allocate()).isGreaterThan(highest);
  }

  @Test
  void aRestoredCopySkipsIdsThatMayHaveBeenAllocatedSince() {
    leader(0).allocate();
    byte[] copy = meta.get(PATH);
    leader(5_000).allocate(20_000);
    long highest = leader(5_000).allocate(20_000);
    meta.put(PATH, copy);

    assertThat(leader(60_000).allocate()).isGreaterThan(highest);
  }

  @Test
  void restoredAllocatorSkipsLostIdsAfterObservingOne() {
    leader(0).allocate();
    byte[] copy = meta.get(PATH);
    IdAllocator lostLeader = leader(0);
    long first = lostLeader.allocate();
    long highest = lostLeader.allocate(500_000);
    meta.put(PATH, copy);
    IdAllocator restored = leader(10_000);
    Queue<Runnable> background = new ArrayDeque<>();
    PeerIds prefetched = new PeerIds(restored, background::add);
    background.remove().run();

    restored.observe(Region.newBuilder().setId(1).addPeers(Peer.newBuilder().setId(first)).build());

    assertThat(prefetched.getAsLong()).as("the prefetched IDs are discarded").isZero();
    background.remove().run();
    assertThat(prefetched.getAsLong()).isGreaterThan(highest);
    assertThat(restored.allocate()).isGreaterThan(highest);
    assertThat(leader(0).allocate()).as("the next leader").isGreaterThan(highest);
  }

  @Test
  void ownAndImplausibleIdsDoNotMoveTheCounter() {
    long earlierId = leader(0).allocate();
    IdAllocator ids = leader(3_000);
    long ownId = ids.allocate();

    for (long id : new long[] {0, earlierId, ownId, Long.MAX_VALUE, -1}) {
      ids.observe(id);
    }

    assertThat(ids.allocate()).isEqualTo(ownId + 1);
  }

  private IdAllocator leader(long downtimeMillis) {
    IdAllocator ids = new IdAllocator(meta, PATH);
    ids.rebase(downtimeMillis);
    return ids;
  }

  @Test
  void aNewPeerGetsAHigherIdThanThePeersOfEarlierSplits() {
    IdAllocator ids = leader(0);
    PeerIds peers = new PeerIds(ids, Runnable::run);
    for (int i = 0; i < IdAllocator.STEP; i++) {
      long splitId = ids.allocate(4);
      assertThat(peers.getAsLong()).isGreaterThan(splitId);
    }
    long highest = peers.getAsLong();
    assertThat(leader(0).allocate()).isGreaterThan(highest);
  }
}
