package io.rutile.store.region;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import org.junit.jupiter.api.Test;

class SplitClaimTest {
  private static RegionImage image(long id, String start, String end) {
    Region.Builder region =
        Region.newBuilder()
            .setId(id)
            .setStartKey(ByteString.copyFromUtf8(start))
            .setEndKey(ByteString.copyFromUtf8(end));
    Peer peer = Peer.newBuilder().setId(id + 1).build();
    return new RegionImage(region.addPeers(peer).build(), peer);
  }

  @Test
  void aLateSplitLeavesASnapshotsRangeReserved() {
    RegionDirectory directory = new RegionDirectory();
    assertThat(directory.claimRange(image(1, "f", "z"), List.of())).isTrue();
    directory.putRange(image(1, "a", "m"), image(1, "f", "m"));

    assertThat(directory.claimRange(image(3, "p", "z"), List.of())).isFalse();
  }

  @Test
  void aSplitDoesNotCreateARegionThatIsBeingRestoredWithOtherKeys() {
    RegionDirectory directory = new RegionDirectory();
    assertThat(directory.claimRange(image(1, "p", "z"), List.of())).isTrue();

    assertThat(directory.claimForSplit(image(1, "a", "m"))).isFalse();
  }

  @Test
  void regionRejectsSnapshotsUntilItsSplitHasCreatedThePeer() {
    Peer peer = Peer.newBuilder().setId(8).setStoreId(1).build();
    RegionImage image = new RegionImage(Region.newBuilder().setId(7).addPeers(peer).build(), peer);
    RegionDirectory directory = new RegionDirectory();

    assertThat(directory.claimForSplit(image)).isTrue();
    assertThat(directory.claimRange(image, List.of())).isFalse();

    directory.releaseClaim(7);
    assertThat(directory.claimRange(image, List.of())).isTrue();
  }
}
