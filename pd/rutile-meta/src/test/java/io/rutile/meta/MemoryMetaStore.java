package io.rutile.meta;

import io.rutile.base.clock.Clock;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.pdmetapb.MemberRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * An in-memory, single-member store that commits synchronously, for simulations that do not test
 * PD's own replication. It has the state machine of {@link RaftMetaStore} and the same term
 * fencing; {@link #startNextTerm} starts a new term.
 *
 * <p>Owned by: the simulation's thread.
 */
public final class MemoryMetaStore implements MetaStore {
  private static final long MEMBER_ID = 1;

  private final MvccState state;
  private final WatchRegistry watches;
  private final List<LeadershipListener> listeners = new ArrayList<>();
  private MemberRecord member = MemberRecord.newBuilder().setId(MEMBER_ID).build();
  private Leadership leadership = new Leadership(MEMBER_ID, 1, true);

  public MemoryMetaStore(Clock clock) {
    this.state = new MvccState(clock);
    this.watches = new WatchRegistry(state, Runnable::run);
  }

  /** Starts and returns the next term, as after a leader change. */
  public long startNextTerm() {
    leadership = new Leadership(MEMBER_ID, leadership.term() + 1, true);
    state.leases().renewAll();
    listeners.forEach(listener -> listener.onLeadershipChanged(leadership));
    return leadership.term();
  }

  private static <T> CompletionStage<T> completeWith(Supplier<T> write) {
    try {
      return CompletableFuture.completedFuture(write.get());
    } catch (MetaStoreException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletionStage<TxnResponse> txn(TxnRequest request, long term) {
    if (term != 0 && term != leadership.term()) {
      return CompletableFuture.failedFuture(
          new MetaStoreException(MetaStoreException.Kind.NOT_LEADER, "not leader"));
    }
    return completeWith(() -> state.txn(request, watches::publish));
  }

  @Override
  public RangeResponse range(RangeRequest request) {
    return state.range(request);
  }

  @Override
  public CompletionStage<Void> readBarrier() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> compact(CompactionRequest request) {
    return completeWith(
            () -> {
              state.compact(request.getRevision());
              return request.getRevision();
            })
        .thenAccept(compacted -> {});
  }

  @Override
  public long revision() {
    return state.revision();
  }

  @Override
  public long compactRevision() {
    return state.compactRevision();
  }

  @Override
  public WatchHandle watch(WatchSpec spec, WatchListener listener) {
    return watches.add(spec, listener);
  }

  @Override
  public Leadership leadership() {
    return leadership;
  }

  @Override
  public void onLeadershipChange(LeadershipListener listener) {
    listeners.add(listener);
    listener.onLeadershipChanged(leadership);
  }

  @Override
  public List<MemberRecord> members() {
    return List.of(member);
  }

  @Override
  public boolean isVoter(long memberId) {
    return memberId == MEMBER_ID;
  }

  @Override
  public CompletionStage<Void> updateMember(MemberRecord record) {
    member = record;
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> addMember(MemberRecord record) {
    return rejectMembershipChange();
  }

  @Override
  public CompletionStage<Void> removeMember(long memberId) {
    return rejectMembershipChange();
  }

  private static CompletionStage<Void> rejectMembershipChange() {
    return CompletableFuture.failedFuture(
        new MetaStoreException(
            MetaStoreException.Kind.MEMBER, "an in-memory meta store has only one member"));
  }

  @Override
  public void transferLeadership(long memberId) {}

  @Override
  public void close() {
    listeners.clear();
  }
}
