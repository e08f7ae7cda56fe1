package io.rutile.meta.etcd;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.RaftMetaStore;
import io.rutile.meta.SpaceQuota;
import io.rutile.proto.etcdserverpb.ResponseHeader;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.rpc.server.UnaryReply;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * State and helpers that the etcd services share: this member's identity, response headers, and the
 * mapping of store errors to etcd's statuses. Thread-safe.
 */
public final class EtcdNode {
  private final RaftMetaStore store;
  private final long memberId;
  private final long groupId;
  private final SpaceQuota quota;

  /**
   * @param groupId the ID reported as etcd's cluster ID, which differs from PD's
   */
  public EtcdNode(RaftMetaStore store, long memberId, long groupId, SpaceQuota quota) {
    this.store = store;
    this.memberId = memberId;
    this.groupId = groupId;
    this.quota = quota;
  }

  public SpaceQuota quota() {
    return quota;
  }

  RaftMetaStore store() {
    return store;
  }

  long memberId() {
    return memberId;
  }

  /** Returns a header with the locally applied revision. */
  ResponseHeader header() {
    return header(store.revision());
  }

  /** Completes a header from the store, which sets only the revision. */
  ResponseHeader header(ResponseHeader partial) {
    return header(partial.getRevision());
  }

  ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(groupId)
        .setMemberId(memberId)
        .setRevision(revision)
        .setRaftTerm(store.progress().term())
        .build();
  }

  /** Returns the leader, or null if it is this member or unknown. */
  @Nullable MemberRecord remoteLeader() {
    long leader = store.leadership().leaderId();
    if (leader == memberId) {
      return null;
    }
    for (MemberRecord member : store.members()) {
      if (member.getId() == leader && member.getClientUrlsCount() > 0) {
        return member;
      }
    }
    return null;
  }

  /** Waits until local reads see every write acknowledged so far. */
  void awaitReadBarrier() {
    MetaKv.awaitBarrier(store);
  }

  /** Runs a call that may block, and sends its response or its failure as etcd's status. */
  static <R> void reply(StreamObserver<R> out, Supplier<R> call) {
    UnaryReply.send(out, call, EtcdNode::toStatus);
  }

  /**
   * Serves a linearizable read. If {@code scan} is set, it takes a {@link ScanLimiter} permit, but
   * only after the read barrier.
   */
  <R> void read(StreamObserver<R> out, boolean scan, Supplier<R> call) {
    try {
      awaitReadBarrier();
    } catch (RuntimeException e) {
      out.onError(toStatus(e));
      return;
    }
    ScanLimiter.runLimitedIf(scan, () -> reply(out, call));
  }

  static StatusRuntimeException invalidArgument(String text) {
    return Status.INVALID_ARGUMENT.withDescription("etcdserver: " + text).asRuntimeException();
  }

  static StatusRuntimeException failedPrecondition(String text) {
    return Status.FAILED_PRECONDITION.withDescription("etcdserver: " + text).asRuntimeException();
  }

  static StatusRuntimeException toStatus(Throwable failure) {
    return switch (failure) {
      case StatusRuntimeException status -> status;
      case CompletionException wrapper when wrapper.getCause() != null ->
          toStatus(wrapper.getCause());
      case MetaStoreException storeError -> {
        Status.Code code =
            switch (storeError.kind()) {
              case NOT_LEADER, UNKNOWN_OUTCOME, BUSY, CLOSED -> Status.Code.UNAVAILABLE;
              case COMPACTED, FUTURE_REVISION -> Status.Code.OUT_OF_RANGE;
              case TOO_MANY_REQUESTS, NO_SPACE -> Status.Code.RESOURCE_EXHAUSTED;
              case LEASE_NOT_FOUND -> Status.Code.NOT_FOUND;
              case LEASE_EXISTS, MEMBER, REMOVED -> Status.Code.FAILED_PRECONDITION;
              case INVALID, KEY_NOT_FOUND -> Status.Code.INVALID_ARGUMENT;
            };
        boolean full = storeError.kind() == MetaStoreException.Kind.NO_SPACE;
        String text = full ? SpaceQuota.NO_SPACE : storeError.getMessage();
        yield Status.fromCode(code).withDescription(text).asRuntimeException();
      }
      default ->
          Status.UNKNOWN
              .withDescription(failure.toString())
              .withCause(failure)
              .asRuntimeException();
    };
  }
}
