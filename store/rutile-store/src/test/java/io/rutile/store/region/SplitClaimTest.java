package io.rutile.store.region;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import org.junit.jupiter.api.Test;

class SplitClaimTest {
  @Test
  void aRegionTakesNoSnapshotUntilItsSplitHasCreatedThePeer() {
    Peer peer = Peer.newBuilder().setId(8).setStoreId(1).build();
    RegionImage image = new RegionImage(Region.newBuilder().setId(7).addPeers(peer).build(), peer);
    RegionDirectory directory = new RegionDirectory();

    assertThat(directory.claimForSplit(image)).isTrue();
    assertThat(directory.claimRange(image, List.of())).isFalse();

    directory.releaseClaim(7);
    assertThat(directory.claimRange(image, List.of())).isTrue();
  }
}
