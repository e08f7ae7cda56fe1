package io.rutile.pd.schedule.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OperatorBuilderTest {
  private static final long REMOVED_STORE = 2;

  private record HealthyStores() implements OperatorBuilder.Stores {
    @Override
    public boolean mayLead(long store) {
      return true;
    }

    @Override
    public boolean mayTakePeer(long store) {
      return true;
    }

    @Override
    public int leaders(long store) {
      return 0;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4})
  void anAdministratorsRemovalThatLowersTheQuorumDemotesFirst(int voters) {
    assertThat(removalFrom(voters, REMOVED_STORE))
        .containsExactly(
            new OperatorStep.EnterJoint(List.of(), List.of(peerOn(REMOVED_STORE))),
            new OperatorStep.RemovePeer(REMOVED_STORE, peerOn(REMOVED_STORE).getId()));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void anAdministratorsRemovalThatKeepsTheQuorumIsOneStep(int voters) {
    assertThat(removalFrom(voters, REMOVED_STORE))
        .containsExactly(new OperatorStep.RemovePeer(REMOVED_STORE, peerOn(REMOVED_STORE).getId()));
  }

  @Test
  void anAdministratorsRemovalOfSeveralVotersDemotesThemFirst() {
    List<Peer> removed = List.of(peerOn(2), peerOn(3));

    assertThat(removalFrom(3, 2, 3))
        .containsExactly(
            new OperatorStep.EnterJoint(List.of(), removed),
            new OperatorStep.LeaveJoint(List.of(), removed),
            new OperatorStep.RemovePeer(2, peerOn(2).getId()),
            new OperatorStep.RemovePeer(3, peerOn(3).getId()));
  }

  private static List<OperatorStep> removalFrom(int voters, long... stores) {
    Region.Builder meta = Region.newBuilder().setId(1);
    LongStream.rangeClosed(1, voters).forEach(store -> meta.addPeers(peerOn(store)));
    RegionInfo region = RegionInfo.ofMeta(meta.build(), peerOn(1));
    OperatorBuilder builder =
        new OperatorBuilder("test", OperatorKind.ADMIN, region, () -> 0, true, new HealthyStores());
    LongStream.of(stores).forEach(builder::remove);
    return Objects.requireNonNull(builder.build()).steps();
  }

  private static Peer peerOn(long store) {
    return Peer.newBuilder().setId(10 + store).setStoreId(store).build();
  }
}
