package io.rutile.meta.etcd;

import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.meta.MemberIds;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStore;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.Member;
import io.rutile.proto.etcdserverpb.MemberAddRequest;
import io.rutile.proto.etcdserverpb.MemberAddResponse;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.MemberListResponse;
import io.rutile.proto.etcdserverpb.MemberPromoteRequest;
import io.rutile.proto.etcdserverpb.MemberPromoteResponse;
import io.rutile.proto.etcdserverpb.MemberRemoveRequest;
import io.rutile.proto.etcdserverpb.MemberRemoveResponse;
import io.rutile.proto.etcdserverpb.MemberUpdateRequest;
import io.rutile.proto.etcdserverpb.MemberUpdateResponse;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.rpc.channel.HostPort;
import java.util.List;

/**
 * {@code etcdserverpb.Cluster}, for PD's members. A new member always starts as a learner, and the
 * leader promotes it once it has caught up, so a promotion request only checks that this has
 * happened.
 */
public final class EtcdClusterService extends ClusterGrpc.ClusterImplBase {
  /** The limit on one member's URLs in total, since member records are outside the space quota. */
  private static final int MAX_URL_CHARS = 4 << 10;

  private final EtcdNode node;
  private final Clock clock;

  public EtcdClusterService(EtcdNode node, Clock clock) {
    this.node = node;
    this.clock = clock;
  }

  private MetaStore store() {
    return node.store();
  }

  private Member toMember(MemberRecord record) {
    return Member.newBuilder()
        .setID(record.getId())
        .setName(record.getName())
        .addAllPeerURLs(record.getPeerUrlsList())
        .addAllClientURLs(record.getClientUrlsList())
        .setIsLearner(!store().isVoter(record.getId()))
        .build();
  }

  private static void checkUrls(List<String> urls) {
    if (urls.isEmpty()
        || urls.stream().mapToLong(String::length).sum() > MAX_URL_CHARS
        || !urls.stream().allMatch(EtcdClusterService::isUrl)) {
      throw EtcdNode.invalidArgument("given member URLs are invalid");
    }
  }

  private static boolean isUrl(String url) {
    try {
      return url.matches("https?://.*") && HostPort.parse(url).port() > 0;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private List<Member> members() {
    return store().members().stream().map(this::toMember).toList();
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          if (request.getLinearizable()) {
            node.awaitReadBarrier();
          }
          return MemberListResponse.newBuilder()
              .setHeader(node.header())
              .addAllMembers(members())
              .build();
        });
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          checkUrls(request.getPeerURLsList());
          MemberRecord added =
              MemberRecord.newBuilder()
                  .setId(MemberIds.forJoiningMember(request.getPeerURLsList(), clock.wallMillis()))
                  .addAllPeerUrls(request.getPeerURLsList())
                  .build();
          MetaKv.await(store().addMember(added));
          return MemberAddResponse.newBuilder()
              .setHeader(node.header())
              .setMember(toMember(added))
              .addAllMembers(members())
              .build();
        });
  }

  @Override
  public void memberRemove(MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          MetaKv.await(store().removeMember(request.getID()));
          return MemberRemoveResponse.newBuilder()
              .setHeader(node.header())
              .addAllMembers(members())
              .build();
        });
  }

  @Override
  public void memberUpdate(MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          checkUrls(request.getPeerURLsList());
          if (store().members().stream()
              .filter(member -> member.getId() != request.getID())
              .flatMap(member -> member.getPeerUrlsList().stream())
              .anyMatch(request.getPeerURLsList()::contains)) {
            throw EtcdNode.failedPrecondition("Peer URLs already exists");
          }
          MemberRecord.Builder updated = MemberRecord.newBuilder().setId(request.getID());
          store().members().stream()
              .filter(member -> member.getId() == request.getID())
              .forEach(updated::mergeFrom);
          updated.clearPeerUrls().addAllPeerUrls(request.getPeerURLsList());
          MetaKv.await(store().updateMember(updated.build()));
          return MemberUpdateResponse.newBuilder()
              .setHeader(node.header())
              .addAllMembers(members())
              .build();
        });
  }

  /**
   * Only checks that the member is a voter. The leader promotes learners automatically, so a member
   * that is still a learner has not caught up.
   */
  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          if (!store().isVoter(request.getID())) {
            throw EtcdNode.failedPrecondition(
                "can only promote a learner member which is in sync with leader");
          }
          return MemberPromoteResponse.newBuilder()
              .setHeader(node.header())
              .addAllMembers(members())
              .build();
        });
  }
}
