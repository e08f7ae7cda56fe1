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
    MemberSetup founder = establish(false, true);
    MemberSetup again = establish(false, false);
    assertThat(again.memberId()).isEqualTo(founder.memberId()).isNotEqualTo(9);
    assertThat(again.groupId()).isEqualTo(founder.groupId());
  }

  @Test
  void loneFoundersWithTheSameFlagsGetDifferentIds() throws IOException {
    MemberSetup first = found("first", List.of(), MemberIds.DEFAULT_TOKEN);
    MemberSetup second = found("second", List.of(), MemberIds.DEFAULT_TOKEN);
    assertThat(second.groupId()).isNotEqualTo(first.groupId());
    assertThat(second.memberId()).isNotEqualTo(first.memberId());
    assertThat(found("first", List.of(), MemberIds.DEFAULT_TOKEN)).isEqualTo(first);
  }

  @Test
  void clusterTokenAffectsOnlyTheFirstStart() throws IOException {
    List<String> founders = List.of("a=http://a:2380", "b=http://b:2380");
    long blue = found("first", founders, "blue").groupId();
    assertThat(found("second", founders, "blue").groupId()).isEqualTo(blue);
    assertThat(found("third", founders, "green").groupId()).isNotEqualTo(blue);
    assertThat(found("first", founders, "green").groupId()).isEqualTo(blue);
  }

  private MemberSetup found(String dataDir, List<String> founders, String token)
      throws IOException {
    return MemberSetup.loadOrCreate(
        Files.createDirectories(directory.resolve(dataDir)),
        new MemberSetup.Flags("a", "http://a:2380", founders, token),
        false,
        true,
        () -> JOINED);
  }

  private MemberSetup establish(boolean joins, boolean founds) {
    return MemberSetup.loadOrCreate(
        directory,
        new MemberSetup.Flags("pd-1", "http://127.0.0.1:2380", List.of(), MemberIds.DEFAULT_TOKEN),
        joins,
        founds,
        () -> JOINED);
  }
}
