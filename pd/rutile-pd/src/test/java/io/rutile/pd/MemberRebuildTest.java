package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.base.file.Directories;
import io.rutile.meta.MessageFile;
import io.rutile.meta.MetaStoreException;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.Member;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.MemberRemoveRequest;
import io.rutile.proto.pdmetapb.MemberIdentity;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A PD member with corrupt files is rebuilt from the other members, if they form a majority without
 * it.
 */
class MemberRebuildTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String SEGMENT = "raft/00000000000000000001.raftlog";

  @TempDir Path directory;

  private interface Fault {
    void apply(Path member) throws IOException;
  }

  @Test
  void soleMemberWithCorruptFilesIsNotRebuilt() throws IOException {
    try (PdGroup group = PdGroup.start(directory, 1)) {
      long clusterId = group.leader().clusterId();
      group.stop("pd1");
      for (String name : List.of("identity", "snapshot", SEGMENT)) {
        Path file = memberDir("pd1").resolve(name);
        byte[] original = Files.readAllBytes(file);
        for (Fault fault : List.<Fault>of(_ -> truncate(file), _ -> Files.delete(file))) {
          fault.apply(memberDir("pd1"));
          assertThatThrownBy(() -> group.start("pd1"))
              .as(name)
              .isInstanceOf(MetaStoreException.class)
              .hasMessageContaining("no majority without it");
        }
        Files.write(file, original);
      }
      assertThat(group.start("pd1").clusterId()).isEqualTo(clusterId);
    }
  }

  /**
   * The first member bootstrapped the cluster alone, so it knows the other members only from its
   * files.
   */
  @Test
  @Tag("night")
  void aMemberIsRebuiltWhicheverFileIsCorrupt() throws IOException {
    try (PdGroup group = PdGroup.start(directory, 1)) {
      group.join("pd2");
      group.join("pd3");
      awaitVoters(group);
      long clusterId = group.leader().clusterId();
      List<Fault> faults =
          List.of(
              member -> truncate(member.resolve("snapshot")),
              member -> Files.delete(member.resolve("identity")),
              member -> truncate(member.resolve(SEGMENT)));
      for (Fault fault : faults) {
        long timestamp = group.timestamp();
        long oldId = group.member("pd1").memberId();
        group.stop("pd1");
        fault.apply(memberDir("pd1"));

        group.start("pd1");
        awaitVoters(group);

        assertThat(members(group)).extracting(Member::getID).doesNotContain(oldId);
        assertThat(memberDir("pd1").resolve("corrupt/raft")).isNotEmptyDirectory();
        await().atMost(TIMEOUT).until(() -> group.member("pd1").clusterId() == clusterId);
        assertThat(group.timestamp()).isGreaterThan(timestamp);
      }
    }
  }

  @Test
  @Tag("night")
  void aRebuildWaitsForAMajorityOfTheOthers() throws IOException {
    try (PdGroup group = PdGroup.start(directory, 3)) {
      group.stop("pd1");
      group.stop("pd2");
      Path snapshot = memberDir("pd1").resolve("snapshot");
      truncate(snapshot);

      CompletableFuture<PdServer> start =
          CompletableFuture.supplyAsync(() -> group.start("pd1"), Thread::startVirtualThread);
      await().during(Duration.ofSeconds(3)).until(() -> !start.isDone() && Files.exists(snapshot));
      assertThat(memberDir("pd1").resolve("corrupt")).doesNotExist();
      URI clientUrl = group.clientUrl("pd1");
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> {
            try (Socket liveness = new Socket(clientUrl.getHost(), clientUrl.getPort())) {
              return liveness.getInputStream().read() < 0;
            }
          });
      group.start("pd2");

      assertThat(start).succeedsWithin(TIMEOUT);
      awaitVoters(group);
    }
  }

  @Test
  @Tag("night")
  void initialMemberWithoutFilesFailsToStartUnlessItsRebuildWasInterrupted() throws IOException {
    try (PdGroup group = PdGroup.start(directory, 3)) {
      PdServer follower = group.follower();
      String name = follower.name();
      await()
          .atMost(TIMEOUT)
          .until(() -> members(group).stream().allMatch(m -> m.getClientURLsCount() > 0));
      group.stop(name);
      var file =
          new MessageFile<>(
              memberDir(name).resolve("identity"),
              MessageFile.IDENTITY_MAGIC,
              MemberIdentity.parser());
      MemberIdentity retired = file.load().toBuilder().clearMemberId().build();
      Directories.delete(memberDir(name));

      assertThatThrownBy(() -> group.start(name)).hasMessageContaining("has run before");

      var removal = MemberRemoveRequest.newBuilder().setID(follower.memberId()).build();
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> cluster(group).memberRemove(removal).getMembersCount() == 2);
      file.save(retired);
      assertThat(group.start(name).memberId()).isNotEqualTo(follower.memberId());
      awaitVoters(group);
    }
  }

  @Test
  @Tag("night")
  void aRemovedMemberRejoinsOnlyIfItAskedForItsRemoval() throws IOException {
    try (PdGroup group = PdGroup.start(directory, 3)) {
      PdServer follower = group.follower();
      String name = follower.name();
      group.stop(name);
      truncate(memberDir(name).resolve("identity"));
      // Make the start fail when it first writes the identity file, which happens after the
      // member's removal.
      Path blockingDirectory = Files.createDirectory(memberDir(name).resolve("identity.new"));
      assertThatThrownBy(() -> group.start(name)).hasMessageContaining("cannot write");
      assertThat(members(group)).hasSize(2);
      Files.delete(blockingDirectory);

      Path removalMarker = memberDir(name).resolve("removing");
      Path hidden = Files.move(removalMarker, directory.resolve("hidden"));
      assertThatThrownBy(() -> group.start(name)).hasMessageContaining("has no such member");
      Files.move(hidden, removalMarker);

      assertThat(group.start(name).memberId()).isNotEqualTo(follower.memberId());
      awaitVoters(group);
      assertThat(removalMarker).doesNotExist();
    }
  }

  private Path memberDir(String name) {
    return directory.resolve(name).resolve("pd");
  }

  /** Truncates the file. A segment keeps its header, so that the loss looks like a torn write. */
  private static void truncate(Path file) throws IOException {
    byte[] contents = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(contents, Math.min(70, contents.length / 2)));
  }

  private static ClusterGrpc.ClusterBlockingStub cluster(PdGroup group) {
    return ClusterGrpc.newBlockingStub(group.channel(group.leader()));
  }

  private static List<Member> members(PdGroup group) {
    return cluster(group).memberList(MemberListRequest.getDefaultInstance()).getMembersList();
  }

  private static void awaitVoters(PdGroup group) {
    group.awaitReady();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(members(group)).hasSize(3).noneMatch(Member::getIsLearner));
  }
}
