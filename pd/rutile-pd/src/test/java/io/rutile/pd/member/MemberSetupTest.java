package io.rutile.pd.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.meta.MemberIds;
import io.rutile.meta.MetaStoreException;
import io.rutile.proto.pdmetapb.MemberIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberSetupTest {
  private static final MemberIdentity JOINED =
      MemberIdentity.newBuilder().setGroupId(7).setMemberId(9).build();

  @TempDir Path directory;

  @Test
  void withStateExistingANewMemberFailsWithoutAnIdentity() {
    assertThatThrownBy(() -> establish(false, false))
        .isInstanceOf(MetaStoreException.class)
        .hasMessageContaining("initial-cluster-state is \"existing\"");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void withStateExistingANewMemberCanJoin() {
    assertThat(establish(true, false).memberId()).isEqualTo(9);
  }

  @Test
  void withStateExistingARestartKeepsTheIdentity() {
    MemberSetup first = establish(false, true);
    MemberSetup restarted = establish(false, false);
    assertThat(restarted.memberId()).isEqualTo(first.memberId()).isNotEqualTo(9);
    assertThat(restarted.groupId()).isEqualTo(first.groupId());
  }

  @Test
  void singleMemberClustersWithTheSameFlagsGetDifferentIds() throws IOException {
    MemberSetup first = bootstrap("first", List.of(), MemberIds.DEFAULT_TOKEN);
    MemberSetup second = bootstrap("second", List.of(), MemberIds.DEFAULT_TOKEN);
    assertThat(second.groupId()).isNotEqualTo(first.groupId());
    assertThat(second.memberId()).isNotEqualTo(first.memberId());
    assertThat(bootstrap("first", List.of(), MemberIds.DEFAULT_TOKEN)).isEqualTo(first);
  }

  @Test
  void clusterTokenAffectsOnlyTheFirstStart() throws IOException {
    List<String> initialCluster = List.of("a=http://a:2380", "b=http://b:2380");
    long blue = bootstrap("first", initialCluster, "blue").groupId();
    assertThat(bootstrap("second", initialCluster, "blue").groupId()).isEqualTo(blue);
    assertThat(bootstrap("third", initialCluster, "green").groupId()).isNotEqualTo(blue);
    assertThat(bootstrap("first", initialCluster, "green").groupId()).isEqualTo(blue);
  }

  private MemberSetup bootstrap(String dataDir, List<String> initialCluster, String token)
      throws IOException {
    return MemberSetup.loadOrCreate(
        Files.createDirectories(directory.resolve(dataDir)),
        new MemberSetup.Flags("a", "http://a:2380", initialCluster, token),
        false,
        true,
        () -> JOINED);
  }

  private MemberSetup establish(boolean joins, boolean bootstraps) {
    return MemberSetup.loadOrCreate(
        directory,
        new MemberSetup.Flags("pd-1", "http://127.0.0.1:2380", List.of(), MemberIds.DEFAULT_TOKEN),
        joins,
        bootstraps,
        () -> JOINED);
  }
}
