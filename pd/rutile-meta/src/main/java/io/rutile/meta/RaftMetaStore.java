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
 * {@link MetaStore} on one Raft group: writes go through the log, reads come from the state machine
 * here. This class is the door; {@link MetaLoop} behind it owns everything.
 */
public final class RaftMetaStore implements MetaStore {
  private final MetaLoop loop;
  private final AtomicReference<Footprint> pending = new AtomicReference<>(Footprint.NONE);

  /**
   * Opens the store of one member and starts its thread.
   *
   * @param founding what the member begins with, used only when nothing is on disk
   */
  public RaftMetaStore(MetaStoreOptions options, Founding founding) {
    this(new MetaLoop(options, founding));
    loop.start();
  }

  /** The door to a loop that somebody else drives. */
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

  /** A message for this member, other than a snapshot. Any thread. */
  public void step(Message message) {
    loop.offer(new MetaTask.Step(message));
  }

  /** The last message to a member may be lost. Any thread. */
  public void reportUnreachable(long memberId) {
    loop.offer(new MetaTask.Unreachable(memberId));
  }

  /**
   * Another member of the group, which has applied it, says that this one was removed: it ends.
   * Else a member that missed its removal would ask for votes forever. Any thread.
   */
  public void reportRemoved() {
    loop.offer(new MetaTask.Leave(MetaStoreException.removed()));
  }

  /** Whether this is a founder whose log has never held an entry. Any thread. */
  public boolean isBlankFounder() {
    return loop.isBlankFounder();
  }

  /** Stops a founder that started empty, but is known to have run before. Any thread. */
  public void reportDataLost() {
    loop.offer(new MetaTask.Leave(MetaStoreException.dataLost(loop.directory())));
  }

  /** Whether that member was removed, as far as this one has applied the log. Any thread. */
  public boolean isRemoved(long memberId) {
    return loop.machine().isRemoved(memberId);
  }

  /** A snapshot reached a member, or did not. Any thread. */
  public void reportSnapshot(long memberId, boolean delivered) {
    loop.offer(new MetaTask.SnapshotSent(memberId, delivered));
  }

  /** Whether this member still leads in {@code term} for certain. Cheap; any thread. */
  public boolean isLeaseValid(long term) {
    return loop.isLeaseValid(term);
  }

  /** Raft's applied index and term as of now, for reports. */
  public RaftProgress progress() {
    return loop.progress();
  }

  private <T> CompletionStage<T> propose(MetaCommand.Builder command, Class<T> answer) {
    return propose(command, 0, answer);
  }

  private <T> CompletionStage<T> propose(MetaCommand.Builder command, long term, Class<T> answer) {
    CompletableFuture<Object> done = new CompletableFuture<>();
    loop.offer(new MetaTask.Propose(command, term, done));
    return done.thenApply(answer::cast);
  }

  private CompletionStage<Void> proposeOnly(MetaCommand.Builder command) {
    CompletableFuture<Object> done = new CompletableFuture<>();
    loop.offer(new MetaTask.Propose(command, 0, done));
    return done.thenAccept(ignored -> {});
  }

  @Override
  public CompletionStage<TxnResponse> txn(TxnRequest request) {
    return txn(request, 0);
  }

  @Override
  public CompletionStage<TxnResponse> txn(TxnRequest request, long term) {
    Footprint write = growth(request);
    pending.accumulateAndGet(write, Footprint::plus);
    return propose(MetaCommand.newBuilder().setTxn(request), term, TxnResponse.class)
        .whenComplete((_, _) -> pending.accumulateAndGet(write, Footprint::minus));
  }

  /** The most that the transaction takes until it is applied, and adds then. */
  public Footprint growth(TxnRequest request) {
    Footprint puts = Footprint.growth(loop.machine().state(), request);
    long rest = Math.max(0, request.getSerializedSize() - puts.totalBytes());
    return puts.plus(new Footprint(rest, 0, 0, 0, 0));
  }

  /** The growth of the transactions that are waiting to be applied. */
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

  @Override
  public CompletionStage<LeaseGrantResponse> grantLease(LeaseGrantRequest request) {
    return propose(MetaCommand.newBuilder().setLeaseGrant(request), LeaseGrantResponse.class);
  }

  @Override
  public CompletionStage<Void> revokeLease(long leaseId) {
    return proposeOnly(
        MetaCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId)));
  }

  @Override
  public CompletionStage<Long> keepLeaseAlive(long leaseId) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    loop.offer(new MetaTask.KeepAlive(leaseId, done));
    return done;
  }

  @Override
  public LeaseView leases() {
    return loop.machine().state().leases();
  }

  @Override
  public CompletionStage<Void> compact(CompactionRequest request) {
    return proposeOnly(MetaCommand.newBuilder().setCompaction(request));
  }

  @Override
  public long revision() {
    return loop.machine().state().revision();
  }

  @Override
  public CompletionStage<Long> deliveredRevision() {
    return loop.machine().watches().deliveredRevision();
  }

  /** See {@link WatchRegistry#passedRevision}. */
  long passedRevision() {
    return loop.machine().watches().passedRevision();
  }

  /** Of the keys, their history and the leases. */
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
    return proposeOnly(MetaCommand.newBuilder().setMember(record));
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
