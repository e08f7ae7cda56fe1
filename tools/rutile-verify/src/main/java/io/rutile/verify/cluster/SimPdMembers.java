package io.rutile.verify.cluster;

import io.rutile.pd.core.NoRegionStorage;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionStorage;
import io.rutile.pd.sync.RegionFeed;
import io.rutile.pd.sync.RegionReplica;
import io.rutile.proto.pdpb.SyncRegionResponse;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The region maps of three simulated PD members, synchronized by the production {@link RegionFeed}
 * and {@link RegionReplica}. One follower keeps up, and the other lags. The next leader is one of
 * those two, the old leader, or a new member with an empty disk.
 */
final class SimPdMembers {
  /** The lagging follower gets a page of regions once in this many rounds, on average. */
  private static final int LAG_ROUNDS = 300;

  private final SplittableRandom random;
  private final Probes probes;
  private Member leader = new Member();
  private Member upToDate = new Member();
  private Member lagging = new Member();

  private static final class Member {
    final RegionReplica replica = new RegionReplica(new NoRegionStorage());
    RegionFeed feed = new RegionFeed();

    void receive(RegionImage map) {
      SyncRegionResponse page = feed.next(map);
      if (page != null) {
        replica.apply(page);
      }
    }
  }

  SimPdMembers(SplittableRandom random, Probes probes) {
    this.random = random;
    this.probes = probes;
  }

  /** Returns the region map of the current or next leader. */
  RegionStorage leaderRegions() {
    return leader.replica;
  }

  /** Runs one round of region sync. */
  void sync(RegionImage leaderMap) {
    upToDate.receive(leaderMap);
    if (random.nextInt(LAG_ROUNDS) == 0) {
      lagging.receive(leaderMap);
    }
  }

  /** Chooses the next leader. Every follower then opens a new stream. */
  void elect() {
    Member old = leader;
    switch (random.nextInt(4)) {
      case 0 -> {
        probes.hit("PD leader with a synced map");
        leader = upToDate;
        upToDate = old;
      }
      case 1 -> {
        probes.hit("PD leader with a lagging map");
        leader = lagging;
        lagging = old;
      }
      case 2 -> {
        probes.hit("PD leader with an empty map");
        leader = new Member();
      }
      default -> probes.hit("PD leader re-elected");
    }
    List.of(upToDate, lagging).forEach(follower -> follower.feed = new RegionFeed());
  }
}
