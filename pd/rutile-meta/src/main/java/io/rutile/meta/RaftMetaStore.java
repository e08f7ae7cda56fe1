package io.rutile.meta;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantResponse;
import io.rutile.proto.etcdserverpb.LeaseRevokeRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaCommand;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A {@link MetaStore} on one Raft group. Writes go through the log, and reads come from the local
 * state machine. This is a thread-safe facade over {@link MetaLoop}, which owns the state.
 */
public final class RaftMetaStore implements MetaStore {
  private final MetaLoop loop;
  private final AtomicReference<Footprint> pending = new AtomicReference<>(Footprint.NONE);

  /**
   * Opens a member's store and starts its thread.
   *
   * @param bootstrap used only if nothing is on disk
   */
  public RaftMetaStore(MetaStoreOptions options, Bootstrap bootstrap) {
    this(new MetaLoop(options, bootstrap));
    loop.start();
  }

  /** Wraps a loop that the caller drives. */
  RaftMetaStore(MetaLoop loop) {
    this.loop = loop;
  }

  /** Starts to receive the file of a MsgSnapshot. Any thread. */
  public IncomingSnapshot receiveSnapshot(Message message) {
    return new IncomingSnapshot(loop.directory(), message, loop::offer);
  }

  /** Replaces a corrupt snapshot file with the state in memory. Any thread. */
  public void rewriteSnapshot() {
    loop.offer(new MetaTask.RewriteSnapshot());
  }

  /** Delivers a Raft message other than a snapshot. Any thread. */
  public void step(Message message) {
    loop.offer(new MetaTask.Step(message));
  }

  /** Reports that the last message to a member may have been lost. Any thread. */
  public void reportUnreachable(long memberId) {
    loop.offer(new MetaTask.Unreachable(memberId));
  }

  /**
   * Stops this member, because another has applied its removal. Otherwise, a member that missed its
   * own removal would campaign forever. Any thread.
   */
  public void reportRemoved() {
    loop.offer(new MetaTask.Leave(MetaStoreException.removed()));
  }

  /** Returns whether this is an initial member whose log has never held an entry. Any thread. */
  public boolean isBlankInitialMember() {
    return loop.isBlankInitialMember();
  }

  /** Stops an initial member that started empty, but is known to have run before. Any thread. */
  public void reportDataLost() {
    loop.offer(new MetaTask.Leave(MetaStoreException.dataLost(loop.directory())));
  }

  /** Returns whether the member's removal has been applied locally. Any thread. */
  public boolean isRemoved(long memberId) {
    return loop.machine().isRemoved(memberId);
  }

  /** Reports whether a snapshot was delivered to a member. Any thread. */
  public void reportSnapshot(long memberId, boolean delivered) {
    loop.offer(new MetaTask.SnapshotSent(memberId, delivered));
  }

  /** Returns whether this member holds the leader lease in {@code term}. Cheap; any thread. */
  public boolean isLeaseValid(long term) {
    return loop.isLeaseValid(term);
  }

  public RaftProgress progress() {
    return loop.progress();
  }

  private <T> CompletionStage<T> propose(MetaCommand.Builder command, Class<T> responseType) {
    return propose(command, 0, responseType);
  }

  private <T> CompletionStage<T> propose(
      MetaCommand.Builder command, long term, Class<T> responseType) {
    CompletableFuture<Object> done = new CompletableFuture<>();
    loop.offer(new MetaTask.Propose(command, term, done));
    return done.thenApply(responseType::cast);
  }

  private CompletionStage<Void> proposeVoid(MetaCommand.Builder command) {
    CompletableFuture<Object> done = new CompletableFuture<>();
    loop.offer(new MetaTask.Propose(command, 0, done));
    return done.thenAccept(ignored -> {});
  }

  @Override
  public CompletionStage<TxnResponse> txn(TxnRequest request, long term) {
    Footprint write = growth(request);
    pending.accumulateAndGet(write, Footprint::plus);
    return propose(MetaCommand.newBuilder().setTxn(request), term, TxnResponse.class)
        .whenComplete((_, _) -> pending.accumulateAndGet(write, Footprint::minus));
  }

  /** Returns an upper bound on the transaction's footprint, both while pending and once applied. */
  public Footprint growth(TxnRequest request) {
    Footprint puts = Footprint.growth(loop.machine().state(), request);
    long otherBytes = Math.max(0, request.getSerializedSize() - puts.totalBytes());
    return puts.plus(new Footprint(otherBytes, 0, 0, 0, 0));
  }

  /** Returns the growth of the transactions that are waiting to be applied. */
  public Footprint pending() {
    return Objects.requireNonNull(pending.get());
  }

  @Override
  public RangeResponse range(RangeRequest request) {
    return loop.machine().state().range(request);
  }

  @Override
  public CompletionStage<Void> readBarrier() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    loop.offer(new MetaTask.Barrier(done));
    return done;
  }

  public CompletionStage<LeaseGrantResponse> grantLease(LeaseGrantRequest request) {
    return propose(MetaCommand.newBuilder().setLeaseGrant(request), LeaseGrantResponse.class);
  }

  public CompletionStage<Void> revokeLease(long leaseId) {
    return proposeVoid(
        MetaCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId)));
  }

  /** Renews the lease. Returns its TTL in seconds, or 0 if it no longer exists. */
  public CompletionStage<Long> keepLeaseAlive(long leaseId) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    loop.offer(new MetaTask.KeepAlive(leaseId, done));
    return done;
  }

  public LeaseView leases() {
    return loop.machine().state().leases();
  }

  @Override
  public CompletionStage<Void> compact(CompactionRequest request) {
    return proposeVoid(MetaCommand.newBuilder().setCompaction(request));
  }

  @Override
  public long revision() {
    return loop.machine().state().revision();
  }

  /**
   * Returns the revision up to which all local watches have received their events. Completes on the
   * watch thread, before any later event is delivered.
   */
  public CompletionStage<Long> deliveredRevision() {
    return loop.machine().watches().deliveredRevision();
  }

  /** See {@link WatchRegistry#watchSafeRevision}. */
  long watchSafeRevision() {
    return loop.machine().watches().watchSafeRevision();
  }

  /** Returns the footprint of the keys, their history and the leases. */
  public Footprint footprint() {
    return loop.machine().state().footprint();
  }

  @Override
  public long compactRevision() {
    return loop.machine().state().compactRevision();
  }

  @Override
  public WatchHandle watch(WatchSpec spec, WatchListener listener) {
    return loop.machine().watches().add(spec, listener);
  }

  @Override
  public Leadership leadership() {
    return loop.leadership();
  }

  @Override
  public void onLeadershipChange(LeadershipListener listener) {
    loop.offer(new MetaTask.AddLeadershipListener(listener));
  }

  @Override
  public List<MemberRecord> members() {
    return loop.machine().members();
  }

  @Override
  public boolean isVoter(long memberId) {
    return loop.voters().contains(memberId);
  }

  @Override
  public CompletionStage<Void> updateMember(MemberRecord record) {
    return proposeVoid(MetaCommand.newBuilder().setMember(record));
  }

  @Override
  public CompletionStage<Void> addMember(MemberRecord record) {
    return changeMember(record);
  }

  @Override
  public CompletionStage<Void> removeMember(long memberId) {
    return changeMember(MemberRecord.newBuilder().setId(memberId).setRemoved(true).build());
  }

  private CompletionStage<Void> changeMember(MemberRecord record) {
    CompletableFuture<Object> done = new CompletableFuture<>();
    loop.offer(new MetaTask.ChangeMember(record, done));
    return done.thenAccept(ignored -> {});
  }

  @Override
  public void transferLeadership(long memberId) {
    loop.offer(new MetaTask.Transfer(memberId));
  }

  @Override
  public void close() {
    loop.close();
  }
}
