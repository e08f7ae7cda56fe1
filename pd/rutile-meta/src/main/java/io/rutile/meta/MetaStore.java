package io.rutile.meta;

import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.pdmetapb.MemberRecord;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * PD's replicated, revisioned key-value store. Thread-safe.
 *
 * <p>A write completes once it is committed and locally applied. It fails with {@link
 * MetaStoreException} if this member is not the leader, or if it loses leadership before the
 * outcome is known. Futures complete on the store's thread, so dependent stages must not block.
 *
 * <p>Services fill in the response headers.
 */
public interface MetaStore extends AutoCloseable {

  /**
   * Evaluates the transaction atomically in log order. It is rejected unless this member serves as
   * leader in {@code term}, where 0 stands for any term. A write prepared in one term must not take
   * effect in a later one, even under the same leader.
   */
  CompletionStage<TxnResponse> txn(TxnRequest request, long term);

  /**
   * Reads the local state, which may be stale unless a {@link #readBarrier()} came first.
   *
   * @throws MetaStoreException if the requested revision is compacted or in the future
   */
  RangeResponse range(RangeRequest request);

  /**
   * Completes once the local state contains every write that any member acknowledged before the
   * call. Reads after it are linearizable.
   */
  CompletionStage<Void> readBarrier();

  CompletionStage<Void> compact(CompactionRequest request);

  /**
   * Returns the latest locally applied revision. The first write creates revision 2, as in etcd.
   */
  long revision();

  /** Returns the oldest readable revision. */
  long compactRevision();

  WatchHandle watch(WatchSpec spec, WatchListener listener);

  Leadership leadership();

  /** Calls the listener now and at each change of {@link #leadership()}, on the store's thread. */
  void onLeadershipChange(LeadershipListener listener);

  List<MemberRecord> members();

  /** Returns whether the member is a voter. A new member becomes one once it has caught up. */
  boolean isVoter(long memberId);

  /** Publishes the name and URLs of an existing member. */
  CompletionStage<Void> updateMember(MemberRecord record);

  /**
   * Adds a member, before it starts. It joins as a learner, so a member that never starts does not
   * affect the quorum. Completes once the leader has applied the change.
   */
  CompletionStage<Void> addMember(MemberRecord record);

  /** Removes a member, even the leader. Fails if the remaining members would lack a quorum. */
  CompletionStage<Void> removeMember(long memberId);

  /**
   * Asks the leader to transfer leadership to a voter, or to the most up-to-date voter if {@code
   * memberId} is 0. Best effort: nothing happens if the target is inactive, or if a follower passes
   * 0.
   */
  void transferLeadership(long memberId);

  @Override
  void close();
}
