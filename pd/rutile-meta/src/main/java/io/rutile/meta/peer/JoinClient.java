package io.rutile.meta.peer;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.base.clock.Clock;
import io.rutile.meta.MetaStoreException;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.Member;
import io.rutile.proto.etcdserverpb.MemberAddRequest;
import io.rutile.proto.etcdserverpb.MemberAddResponse;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.MemberListResponse;
import io.rutile.proto.etcdserverpb.MemberRemoveRequest;
import io.rutile.proto.pdmetapb.MemberIdentity;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Joins a running cluster through etcd's MemberAdd call on the client port. It blocks, and retries
 * for up to a minute while the cluster is unavailable.
 *
 * <p>An interrupted join leaves a member without a name at this peer URL. That member is removed
 * and added again under a new ID, because it may have acknowledged entries that the leader would
 * never resend to the old ID.
 */
public final class JoinClient {
  private static final long CALL_TIMEOUT_SECONDS = 10;
  private static final long TIMEOUT_NANOS = 60_000_000_000L;
  private static final long BACKOFF_NANOS = 300_000_000L;

  private JoinClient() {}

  /**
   * Adds this member to the cluster.
   *
   * @param clientUrls the existing members' client or peer URLs
   * @param name this member's name
   * @param peerUrls this member's peer URLs
   * @throws MetaStoreException if the cluster rejects the member or does not respond
   */
  public static MemberIdentity join(
      Clock clock,
      ChannelOptions options,
      List<String> clientUrls,
      String name,
      List<String> peerUrls) {
    long deadline = clock.monotonicNanos() + TIMEOUT_NANOS;
    try (ChannelPool channels = new ChannelPool(options)) {
      for (int attempt = 0; ; attempt++) {
        String url = clientUrls.get(attempt % clientUrls.size());
        try {
          return join(channels, clientUrl(channels, url), name, peerUrls);
        } catch (StatusRuntimeException e) {
          Status.Code code = e.getStatus().getCode();
          boolean retryable =
              code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
          if (!retryable || clock.monotonicNanos() >= deadline) {
            throw joinError("cannot join the cluster at " + url + ": " + CallFailures.describe(e));
          }
        }
        LockSupport.parkNanos(BACKOFF_NANOS);
      }
    }
  }

  /** Returns the client URL of the member that answers at {@code url}, its client or peer URL. */
  static String clientUrl(ChannelPool channels, String url) {
    MemberListResponse list = members(channels, url, false);
    return list.getMembersList().stream()
        .filter(member -> member.getID() == list.getHeader().getMemberId())
        .flatMap(member -> member.getClientURLsList().stream())
        .findFirst()
        .orElse(url);
  }

  static MemberListResponse members(ChannelPool channels, String url, boolean linearizable) {
    return ClientCalls.blockingUnaryCall(
        channels.channel(url),
        ClusterGrpc.getMemberListMethod(),
        options(),
        MemberListRequest.newBuilder().setLinearizable(linearizable).build());
  }

  private static MemberIdentity join(
      ChannelPool channels, String url, String name, List<String> peerUrls) {
    MemberListResponse memberList = members(channels, url, true);
    List<Long> abandonedIds = new ArrayList<>();
    for (Member member : memberList.getMembersList()) {
      boolean sameUrls = member.getPeerURLsList().stream().anyMatch(peerUrls::contains);
      if (member.getName().equals(name) || (sameUrls && !member.getName().isEmpty())) {
        throw joinError("missing data or joining a duplicated pd: " + name);
      }
      if (sameUrls) {
        abandonedIds.add(member.getID());
      }
    }
    abandonedIds.forEach(id -> remove(channels, url, id));
    MemberAddResponse added =
        ClientCalls.blockingUnaryCall(
            channels.channel(url),
            ClusterGrpc.getMemberAddMethod(),
            options(),
            MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).build());
    return identity(added.getHeader().getClusterId(), added.getMember(), added.getMembersList());
  }

  static void remove(ChannelPool channels, String url, long memberId) {
    ClientCalls.blockingUnaryCall(
        channels.channel(url),
        ClusterGrpc.getMemberRemoveMethod(),
        options(),
        MemberRemoveRequest.newBuilder().setID(memberId).build());
  }

  private static CallOptions options() {
    return CallOptions.DEFAULT.withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private static MetaStoreException joinError(String text) {
    return new MetaStoreException(MetaStoreException.Kind.MEMBER, text);
  }

  /** Returns the identity of {@code self}, with all members as its contacts. */
  public static MemberIdentity identity(long groupId, Member self, List<Member> members) {
    List<MemberRecord> contacts = new ArrayList<>();
    for (Member member : members) {
      contacts.add(
          MemberRecord.newBuilder()
              .setId(member.getID())
              .setName(member.getName())
              .addAllPeerUrls(member.getPeerURLsList())
              .addAllClientUrls(member.getClientURLsList())
              .build());
    }
    return MemberIdentity.newBuilder()
        .setGroupId(groupId)
        .setMemberId(self.getID())
        .addAllContacts(contacts)
        .build();
  }
}
