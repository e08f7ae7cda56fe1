package io.rutile.pd.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.meta.MetaStoreException;
import io.rutile.proto.pdmetapb.MemberIdentity;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberSetupTest {
  private static final MemberIdentity JOINED =
      MemberIdentity.newBuilder().setGroupId(7).setMemberId(9).build();

  @TempDir Path directory;

  @Test
  void aMemberThatMayNotFoundEndsWithoutAnIdentity() {
    assertThatThrownBy(() -> establish(false, false))
        .isInstanceOf(MetaStoreException.class)
        .hasMessageContaining("initial-cluster-state is \"existing\"");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aMemberThatMayNotFoundJoins() {
    assertThat(establish(true, false).memberId()).isEqualTo(9);
  }

  @Test
  void aMemberThatMayNotFoundIsWhoItWas() {
    MemberSetup founder = establish(false, true);
    MemberSetup again = establish(false, false);
    assertThat(again.memberId()).isEqualTo(founder.memberId()).isNotEqualTo(9);
    assertThat(again.groupId()).isEqualTo(founder.groupId());
  }

  private MemberSetup establish(boolean joins, boolean founds) {
    return MemberSetup.establish(
        directory, "pd-1", "http://127.0.0.1:2380", List.of(), joins, founds, () -> JOINED);
  }
}
