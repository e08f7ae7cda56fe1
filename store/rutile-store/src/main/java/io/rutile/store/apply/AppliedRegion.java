package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.CommitMergeRequest;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.Modify;
import io.rutile.region.OldValue;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.store.region.ApplyStates;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.RegionBuckets;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The apply state machine of one region, like TiKV's {@code ApplyDelegate}. Owned by: its apply
 * worker.
 *
 * <p>Invariants: entries arrive without gaps; an entry takes effect completely or not at all; and
 * the outcome depends only on the entry and this state. While a CommitMerge waits for its source,
 * or SSTs are being ingested, the region's later entries wait too, but the worker's other regions
 * continue. If an SST is missing, apply is paused until a snapshot replaces the data.
 */
final class AppliedRegion implements EntryReader.Visitor {
  private static final Logger LOG = LoggerFactory.getLogger(AppliedRegion.class);

  /** A CommitMerge that is waiting for its source region. */
  private record PendingMerge(Entry entry, CommitMergeRequest request) {}

  /** An entry whose SSTs are being ingested. */
  private record PendingIngest(Entry entry, List<SSTMeta> files) {}

  private final RegionHandle handle;
  private final ApplyContext context;
  private final AdminExecutor admin;
  private final ArrayDeque<PendingWrite> pending = new ArrayDeque<>(1);
  private RegionImage image;
  private RegionLocalState localState;
  private boolean merging;
  private boolean inFlashback;
  private RaftTruncatedState truncated;
  private long appliedIndex;
  private long appliedTerm;
  private long dataIndex;
  private boolean entryChangesData;
  private long reportedTerm;
  private long durableIndex;
  private boolean touched;
  private AdminOutcome.@Nullable HashRequested pendingHashRequest;
  private long writes;
  private long writtenBytes;
  private long writtenKeys;
  private final List<AdminOutcome> outcomes = new ArrayList<>();
  private @Nullable List<Modify> observed;
  private @Nullable PendingMerge pendingMerge;
  private final List<SSTMeta> ssts = new ArrayList<>();
  private @Nullable PendingIngest pendingIngest;
  private final List<Entry> backlog = new ArrayList<>();

  AppliedRegion(ApplyCommand.Register registration, ApplyContext context) {
    this.handle = registration.handle();
    this.context = context;
    this.admin = new AdminExecutor(this, context);
    this.image = registration.image();
    setState(registration.state());
    this.truncated = registration.truncated();
    this.appliedIndex = registration.appliedIndex();
    this.appliedTerm = registration.appliedTerm();
    this.reportedTerm = appliedTerm;
    this.durableIndex = appliedIndex;
    this.dataIndex = appliedIndex;
    handle.publishApplyPaused(false);
  }

  RegionImage image() {
    return image;
  }

  RegionLocalState localState() {
    return localState;
  }

  RaftTruncatedState truncated() {
    return truncated;
  }

  RegionHandle handle() {
    return handle;
  }

  void apply(ApplyCommand.Commit commit) {
    durableIndex = commit.durableIndex();
    if (!commit.writes().isEmpty()) {
      long now = context.services().clock().monotonicNanos();
      for (PendingWrite write : commit.writes()) {
        write.timeline().onApplyStarted(commit.committedNanos(), now);
        pending.add(write);
      }
    }
    if (handle.isApplyPaused()) {
      failPendingWrites();
      touch();
    } else {
      apply(commit.entries());
    }
  }

  /** Whether an unfinished entry is blocking later ones. */
  private boolean isBlocked() {
    return pendingMerge != null || pendingIngest != null;
  }

  private void apply(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (isBlocked()) {
        backlog.addAll(entries.subList(i, entries.size()));
        break;
      }
      if (entry.getIndex() != appliedIndex + 1) {
        throw new IllegalStateException(
            image + " applied " + appliedIndex + " but was given entry " + entry.getIndex());
      }
      try {
        applyEntry(entry);
      } catch (UnknownEntryException e) {
        pause(entry, e);
        return;
      }
      if (!isBlocked()) {
        markApplied(entry);
      }
      AdminOutcome.HashRequested hashRequest = pendingHashRequest;
      if (hashRequest != null) {
        pendingHashRequest = null;
        computeHash(hashRequest.context());
      }
    }
    touch();
  }

  private void touch() {
    if (!touched) {
      touched = true;
      context.touch(this);
    }
  }

  /** Starts hashing the region's data as of this entry, so all replicas hash the same state. */
  private void computeHash(ByteString method) {
    touch();
    context.flush();
    ApplyServices services = context.services();
    RegionImage hashed = image;
    long index = appliedIndex;
    EngineSnapshot snapshot = context.engine().snapshot();
    services
        .scan()
        .accept(() -> {
          RegionHash hash = null;
          try (snapshot) {
            hash =
                HashMethod.hash(
                    snapshot,
                    hashed.region(),
                    method,
                    services.hooks().recordReader(),
                    services.hooks()::gcSafePoint);
          } catch (EngineException e) {
            if (!services.listener().readFailed(hashed.id(), e)) {
              throw e;
            }
          }
          services.listener().hashComputed(hashed.id(), hashed.self().getId(), index, hash);
        });
  }

  /** Pauses apply until a snapshot replaces the data. */
  private void pause(Entry entry, UnknownEntryException cause) {
    LOG.atError()
        .addKeyValue("region_id", image.id())
        .addKeyValue("index", entry.getIndex())
        .addKeyValue("reason", cause.getMessage())
        .log("cannot apply Raft entry, apply paused until a snapshot arrives");
    handle.publishApplyPaused(true);
    failPendingWrites();
    touch();
    context.services().listener().dataMissing(image.id());
  }

  private void markApplied(Entry entry) {
    appliedIndex = entry.getIndex();
    appliedTerm = entry.getTerm();
    if (entryChangesData) {
      entryChangesData = false;
      dataIndex = appliedIndex;
    }
  }

  /** Whether this region is waiting to merge {@code sourceId}. */
  boolean isWaitingForSource(long sourceId) {
    PendingMerge merge = pendingMerge;
    return merge != null && merge.request().getSource().getId() == sourceId;
  }

  /** Commits the merge now that its source has caught up, and resumes apply. */
  void finishMerge(RegionLocalState source) {
    PendingMerge merge = pendingMerge;
    if (merge == null) {
      throw new IllegalStateException(image + " is not waiting for merge source " + source);
    }
    pendingMerge = null;
    outcomes.add(admin.commitMerge(merge.entry(), merge.request(), source));
    completeWrites(merge.entry(), null);
    markApplied(merge.entry());
    List<Entry> deferred = List.copyOf(backlog);
    backlog.clear();
    apply(deferred);
  }

  /** The SSTs that must be ingested before apply can continue. */
  List<SSTMeta> pendingIngestFiles() {
    PendingIngest ingest = pendingIngest;
    return ingest == null ? List.of() : ingest.files();
  }

  /**
   * Resumes after an ingestion, or pauses apply if an SST was missing. The files are kept until the
   * entry can no longer be replayed.
   */
  void onIngested(boolean succeeded) {
    PendingIngest ingest = pendingIngest;
    if (ingest == null) {
      throw new IllegalStateException(image + " has no pending SST ingestion");
    }
    pendingIngest = null;
    List<Entry> deferred = List.copyOf(backlog);
    backlog.clear();
    if (!succeeded) {
      pause(
          ingest.entry(), new UnknownEntryException("the SST to ingest is missing on this store"));
      return;
    }
    for (SSTMeta file : ingest.files()) {
      writtenKeys += file.getTotalKvs();
      writtenBytes += file.getLength();
    }
    completeWrites(ingest.entry(), null);
    markApplied(ingest.entry());
    context.releaseAfterSync(ingest.files());
    apply(deferred);
  }

  /** Adds the apply state to the batch, so it is written atomically with the changes it covers. */
  void putApplyState(WriteBatch batch) {
    RaftApplyState state = ApplyStates.of(appliedIndex, appliedTerm, truncated, durableIndex);
    batch.put(Cf.RAFT, LocalKeys.applyState(image.id()), state.toByteArray());
  }

  /** Publishes the applied index, once the batch has been written to the engine. */
  void publish() {
    if (hasEvent()) {
      handle.countEvent();
    }
    handle.publishApplied(appliedIndex, dataIndex);
    handle.load().onWritten(writes, writtenKeys, writtenBytes);
    writtenBytes = 0;
    writtenKeys = 0;
    writes = 0;
  }

  private boolean hasEvent() {
    return !outcomes.isEmpty() || appliedTerm != reportedTerm;
  }

  /**
   * Returns the result to send to the peer after {@link #publish}, or null if the peer only needs
   * the applied index, which it reads from the handle.
   */
  @Nullable ApplyResult takeResult() {
    touched = false;
    boolean hasEvent = hasEvent();
    if (!hasEvent && !handle.isSubscribed()) {
      return null;
    }
    reportedTerm = appliedTerm;
    ApplyResult result =
        new ApplyResult(
            image.id(),
            image.self().getId(),
            appliedIndex,
            appliedTerm,
            hasEvent,
            outcomes.isEmpty() ? List.of() : List.copyOf(outcomes));
    outcomes.clear();
    return result;
  }

  /** Fails the pending writes as undetermined, since they will not be applied here. */
  void failPendingWrites() {
    for (PendingWrite write : pending) {
      context.completeLater(
          write,
          RegionErrors.undeterminedResult(
              "the peer of region " + image.id() + " stopped applying its log before the write"));
    }
    pending.clear();
  }

  void changeRegion(RegionImage changed, PeerState state) {
    changeState(
        localState.toBuilder().setRegion(changed.region()).setState(state).build(), changed);
  }

  void changeState(RegionLocalState state, RegionImage changed) {
    entryChangesData |=
        changed.region().getRegionEpoch().getVersion()
            != image.region().getRegionEpoch().getVersion();
    image = changed;
    setState(state);
    context.onRegionChanged();
    context.batch().put(Cf.RAFT, LocalKeys.regionState(image.id()), localState.toByteArray());
  }

  private void setState(RegionLocalState state) {
    localState = state;
    merging = state.getState() == PeerState.Merging;
    inFlashback = state.getRegion().getIsInFlashback();
  }

  void truncate(RaftTruncatedState state) {
    truncated = state;
  }

  private void applyEntry(Entry entry) {
    if (entry.getEntryType() != EntryType.EntryNormal) {
      applyPeerChange(entry);
      return;
    }
    if (entry.getData().isEmpty()) {
      completeWrites(entry, null);
      return;
    }
    EntryReader reader = context.reader();
    reader.reset(entry.getData());
    RegionErrorException error = null;
    AdminRequest command = reader.admin();
    if (command != null && command.getCmdType() == AdminCmdType.CommitMerge) {
      if (beginMerge(entry, reader.header(), command.getCommitMerge())) {
        return;
      }
    } else if (command != null) {
      AdminOutcome outcome = admin.execute(entry, reader.header(), command);
      pendingHashRequest =
          outcome instanceof AdminOutcome.HashRequested hashRequest ? hashRequest : null;
      outcomes.add(outcome);
    } else {
      error = applyRequests(entry, reader);
      if (pendingIngest != null) {
        return;
      }
    }
    completeWrites(entry, error);
  }

  /**
   * If the merge is valid, asks the source peer to catch up and then stop. This region applies
   * nothing until the source is ready. Returns whether the merge has begun.
   */
  private boolean beginMerge(Entry entry, RaftRequestHeader header, CommitMergeRequest request) {
    RegionErrorException error = admin.checkCommand(header, AdminCmdType.CommitMerge);
    if (error != null || !MergePlan.areAdjacent(image.region(), request.getSource())) {
      outcomes.add(new AdminOutcome.Rejected(entry.getIndex(), entry.getTerm(), error));
      return false;
    }
    pendingMerge = new PendingMerge(entry, request);
    context
        .services()
        .listener()
        .catchUp(
            request.getSource().getId(), image.id(), request.getCommit(), request.getEntriesList());
    return true;
  }

  private @Nullable RegionErrorException applyRequests(Entry entry, EntryReader reader) {
    if (!Epochs.matchesVersion(reader.version(), image)) {
      return context.epochNotMatch(image);
    }
    RegionErrorException error = checkWritable(reader.flags());
    if (error != null) {
      return error;
    }
    boolean observing = context.hasObservers();
    observed = observing ? new ArrayList<>() : null;
    WriteBatch batch = context.batch();
    batch.setSavePoint();
    long bytesBefore = writtenBytes;
    long keysBefore = writtenKeys;
    ssts.clear();
    try {
      reader.visit(this);
    } catch (UnknownEntryException e) {
      batch.rollbackToSavePoint();
      observed = null;
      throw e;
    } catch (RegionErrorException e) {
      batch.rollbackToSavePoint();
      writtenBytes = bytesBefore;
      writtenKeys = keysBefore;
      observed = null;
      return e;
    }
    batch.popSavePoint();
    entryChangesData = true;
    if (!ssts.isEmpty()) {
      pendingIngest = new PendingIngest(entry, List.copyOf(ssts));
    }
    if (observed != null) {
      boolean onePc = (reader.flags() & WriteFlags.ONE_PC) != 0;
      context.observe(
          new AppliedBatch(
              image.region(),
              entry.getTerm(),
              entry.getIndex(),
              onePc,
              List.copyOf(observed),
              oldValues(entry)));
      observed = null;
    }
    return null;
  }

  private List<OldValue> oldValues(Entry entry) {
    PendingWrite write = pending.peekFirst();
    return write != null && write.index() == entry.getIndex() && write.term() == entry.getTerm()
        ? write.oldValues()
        : List.of();
  }

  /** Returns an error if the region's state forbids the write, otherwise null. */
  private @Nullable RegionErrorException checkWritable(long flags) {
    if (FlashbackRules.rejectsWrite(inFlashback, flags)) {
      return inFlashback
          ? RegionErrors.flashbackInProgress(image.id(), image.region().getFlashbackStartTs())
          : RegionErrors.flashbackNotPrepared(image.id());
    }
    if (merging) {
      return RegionErrors.proposalInMergingMode(image.id());
    }
    return null;
  }

  private void completeWrites(Entry entry, @Nullable RegionErrorException error) {
    if (pending.isEmpty()) {
      return;
    }
    PendingWrite next = pending.peekFirst();
    while (next != null && next.index() <= entry.getIndex()) {
      pending.removeFirst();
      boolean isSameEntry = next.index() == entry.getIndex() && next.term() == entry.getTerm();
      if (isSameEntry && error == null) {
        writes += next.requests();
      }
      context.completeLater(next, isSameEntry ? error : RegionErrors.staleCommand());
      next = pending.peekFirst();
    }
  }

  private void applyPeerChange(Entry entry) {
    ConfChangeV2 change = PeerChanges.confChangeOf(entry);
    EntryReader reader = context.reader();
    reader.reset(change.getContext());
    if (reader.admin() == null) {
      throw new CorruptionException(
          ErrorCodes.RAFTSTORE_UNKNOWN,
          image + ": conf change entry " + entry.getIndex() + " carries no command");
    }
    outcomes.add(admin.changePeers(entry, reader.header(), reader.admin(), change));
    completeWrites(entry, null);
  }

  @Override
  public void put(Cf cf, byte[] dataKey, byte[] value) {
    checkKeyInRegion(dataKey);
    context.batch().put(cf, dataKey, value);
    context
        .services()
        .metrics()
        .loops()
        .recordPut(context.countPut(), dataKey.length, value.length);
    writtenKeys++;
    writtenBytes += dataKey.length + value.length;
    countInBucket(dataKey, dataKey.length + value.length);
    if (observed != null) {
      observed.add(new Modify.Put(cf, DataKeys.origin(dataKey), value));
    }
  }

  @Override
  public void delete(Cf cf, byte[] dataKey) {
    checkKeyInRegion(dataKey);
    context.batch().delete(cf, dataKey);
    writtenKeys++;
    writtenBytes += dataKey.length;
    countInBucket(dataKey, dataKey.length);
    if (observed != null) {
      observed.add(new Modify.Delete(cf, DataKeys.origin(dataKey)));
    }
  }

  private void countInBucket(byte[] dataKey, long bytes) {
    RegionBuckets buckets = handle.buckets();
    if (buckets != null) {
      buckets.onWritten(dataKey, bytes);
    }
  }

  @Override
  public void deleteRange(Cf cf, byte[] start, byte[] end, boolean notifyOnly) {
    if (!image.contains(start) || !image.containsEnd(end)) {
      throw RegionErrors.keyNotInRegion(start, image.id(), image.start(), image.end());
    }
    if (!notifyOnly) {
      context.batch().deleteRange(cf, DataKeys.of(start), DataKeys.endOf(end));
    }
    if (observed != null) {
      observed.add(new Modify.DeleteRange(cf, start, end, notifyOnly));
    }
  }

  @Override
  public void ingest(ByteString request) {
    SSTMeta file = IngestCheck.read(request);
    RegionErrorException error =
        IngestCheck.matchesEpoch(file, image)
            ? IngestCheck.validate(file, image)
            : context.epochNotMatch(image);
    if (error != null) {
      throw error;
    }
    ssts.add(file);
  }

  private void checkKeyInRegion(byte[] dataKey) {
    byte[] start = image.start();
    byte[] end = image.end();
    if (compareOrigin(dataKey, start) < 0 || (end.length > 0 && compareOrigin(dataKey, end) >= 0)) {
      throw RegionErrors.keyNotInRegion(DataKeys.origin(dataKey), image.id(), start, end);
    }
  }

  private static int compareOrigin(byte[] dataKey, byte[] key) {
    return java.util.Arrays.compareUnsigned(dataKey, 1, dataKey.length, key, 0, key.length);
  }
}
