package io.rutile.store.peer.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.raft.core.Ready;
import io.rutile.raft.log.CompactedException;
import io.rutile.raft.log.InitialState;
import io.rutile.raft.log.RaftStorage;
import io.rutile.raft.log.UnavailableException;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.peer.api.StoreContext;
import java.util.ArrayList;
import java.util.List;

/**
 * A peer's {@link RaftStorage}: its entries in the store's shared log, with a cache of the tail.
 * Owned by: store loop.
 *
 * <p>An entry appears only once the log writer has reported it durable. Compacted entries disappear
 * at once, although the disk drops them later.
 */
public final class PeerStorage implements RaftStorage {

  private final long regionId;
  private final RaftLog log;
  private final SnapshotSender snapshots;
  private final EntryFetcher fetcher;
  private final EntryCache cache;
  private long commit;
  private long term;
  private long vote;
  private long storedCommit;

  /** The log holds no conf change after this index. */
  private long lastConfChange;

  private ConfState confState;
  private long truncatedIndex;
  private long truncatedTerm;
  private long lastIndex;
  private long lastTerm;

  /** Entries from this index on are known to have the last term. */
  private long lastTermFrom = Long.MAX_VALUE;

  private List<Entry> page = List.of();

  PeerStorage(StoreContext store, PeerStart start, SnapshotSender snapshots, EntryFetcher fetcher) {
    this.regionId = start.image().id();
    this.log = store.raftLog();
    this.snapshots = snapshots;
    this.fetcher = fetcher;
    this.cache = new EntryCache(store.cachedLogBytes());
    HardState stored = start.raftState().getHardState();
    RaftApplyState applied = start.applyState();
    // The engine may be ahead of the stored commit index.
    boolean behind = stored.getCommit() < applied.getAppliedIndex();
    this.commit = behind ? applied.getAppliedIndex() : stored.getCommit();
    this.term = behind ? Math.max(stored.getTerm(), applied.getCommitTerm()) : stored.getTerm();
    this.vote = stored.getVote();
    this.storedCommit = stored.getCommit();
    this.confState = confStateOf(start.image().region());
    this.truncatedIndex = applied.getTruncatedState().getIndex();
    this.truncatedTerm = applied.getTruncatedState().getTerm();
    this.lastIndex = Math.max(log.lastIndex(regionId), truncatedIndex);
    // Assume that the log holds a conf change, since scanning it is too expensive.
    this.lastConfChange = lastIndex;
    this.lastTerm = term(lastIndex);
    this.lastTermFrom = lastIndex;
  }

  static ConfState confStateOf(Region region) {
    ConfState.Builder state = ConfState.newBuilder();
    boolean joint = false;
    for (Peer peer : region.getPeersList()) {
      switch (peer.getRole()) {
        case Voter, UNRECOGNIZED -> state.addVoters(peer.getId()).addVotersOutgoing(peer.getId());
        case Learner -> state.addLearners(peer.getId());
        case IncomingVoter -> {
          state.addVoters(peer.getId());
          joint = true;
        }
        case DemotingVoter -> {
          state.addVotersOutgoing(peer.getId()).addLearnersNext(peer.getId());
          joint = true;
        }
      }
    }
    return joint ? state.build() : state.clearVotersOutgoing().build();
  }

  /** Decodes a normal entry. An empty entry is an empty command. */
  public static RaftCmdRequest commandOf(Entry entry) {
    try {
      return RaftCmdRequest.parseFrom(entry.getData());
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          ErrorCodes.RAFTSTORE_PROTOBUF, "entry " + entry.getIndex() + " cannot be decoded", e);
    }
  }

  @Override
  public InitialState initialState() {
    return new InitialState(hardState(), confState);
  }

  HardState hardState() {
    return HardState.newBuilder().setTerm(term).setVote(vote).setCommit(commit).build();
  }

  /**
   * Records the term, vote and commit index of a Ready whose entries are about to be written.
   *
   * <p>The commit index is rarely worth storing: a peer learns it again from its leader, and never
   * starts with a commit index below its applied index. But a crash may undo a conf change that the
   * engine has not synced, and the peer then restarts with the old members. It could win an
   * election without the current members, or wait for the vote of a removed member. So a commit
   * index that covers a conf change is stored with the first Ready that appends entries or applies
   * the change.
   *
   * @return whether the state has to be stored, even if there are no entries
   */
  boolean onReady(Ready ready) {
    boolean voteChanged = false;
    HardState hardState = ready.hardState();
    if (hardState != null) {
      commit = hardState.getCommit();
      voteChanged = hardState.getTerm() != term || hardState.getVote() != vote;
      term = hardState.getTerm();
      vote = hardState.getVote();
    }
    // A follower that catches up gets several conf changes and their commit index in one Ready.
    for (Entry entry : ready.entries()) {
      if (entry.getEntryType() != EntryType.EntryNormal) {
        lastConfChange = entry.getIndex();
      }
    }
    boolean mustStore =
        voteChanged
            || ready.snapshot() != null
            || (storedCommit < lastConfChange
                && storedCommit < commit
                && (!ready.entries().isEmpty() || appliesConfChange(ready)));
    if (mustStore) {
      storedCommit = commit;
    }
    return mustStore;
  }

  private static boolean appliesConfChange(Ready ready) {
    for (Entry entry : ready.committedEntries()) {
      if (entry.getEntryType() != EntryType.EntryNormal) {
        return true;
      }
    }
    return false;
  }

  void onPersisted(List<Entry> entries) {
    if (entries.isEmpty()) {
      return;
    }
    cache.append(entries);
    lastIndex = entries.getLast().getIndex();
    if (entries.getLast().getTerm() != lastTerm || entries.getFirst().getIndex() <= lastTermFrom) {
      lastTerm = entries.getLast().getTerm();
      lastTermFrom = lastIndex;
    }
  }

  /** Restarts the log after a snapshot. */
  void restart(long index, long term, Region region) {
    cache.clear();
    truncatedIndex = index;
    truncatedTerm = term;
    lastIndex = index;
    lastTerm = term;
    lastTermFrom = index;
    confState = confStateOf(region);
  }

  /** Compacts the entries up to {@code index}. */
  void truncate(long index, long term) {
    truncatedIndex = index;
    truncatedTerm = term;
    cache.evictBelow(index + 1);
  }

  public void evictCacheBelow(long index) {
    cache.evictBelow(index);
  }

  @Override
  public boolean prefetch(long low, long maxBytes) {
    if (cache.contains(low) || positionInPage(low) >= 0) {
      return true;
    }
    fetcher.fetch(low, cache.isEmpty() ? lastIndex + 1 : cache.firstIndex(), maxBytes);
    return false;
  }

  /** Runs {@code reader} while the fetched entries are readable. */
  void withPage(List<Entry> fetched, Runnable reader) {
    page = fetched;
    reader.run();
    page = List.of();
  }

  /** Returns the entry's position among the fetched entries, or -1 if it is not there. */
  private int positionInPage(long index) {
    long position = page.isEmpty() ? -1 : index - page.getFirst().getIndex();
    return position < 0 || position >= page.size() ? -1 : (int) position;
  }

  /** Reads entries [low, high) from disk, up to {@code maxBytes}. Thread-safe. */
  List<Entry> read(long low, long high, long maxBytes) {
    List<Entry> entries = new ArrayList<>();
    if (low < high) {
      for (byte[] raw : log.entries(regionId, low, high, maxBytes)) {
        entries.add(parse(raw, low + entries.size()));
      }
    }
    return entries;
  }

  @Override
  public List<Entry> entries(long low, long high, long maxBytes) {
    if (low <= truncatedIndex) {
      throw new CompactedException("entry " + low + " of region " + regionId + " is compacted");
    }
    if (high > lastIndex + 1) {
      throw new UnavailableException("entry " + (high - 1) + " of region " + regionId);
    }
    int inPage = positionInPage(low);
    if (inPage >= 0) {
      return page.subList(inPage, (int) Math.min(page.size(), inPage + high - low));
    }
    List<Entry> entries = new ArrayList<>((int) Math.min(high - low, 1024));
    long bytes = 0;
    long next = low;
    if (!cache.contains(low)) {
      long diskEnd = cache.isEmpty() ? high : Math.min(high, cache.firstIndex());
      for (Entry entry : read(low, diskEnd, maxBytes)) {
        bytes += entry.getSerializedSize();
        entries.add(entry);
        next++;
      }
      if (next < diskEnd) {
        return entries;
      }
    }
    for (; next < high; next++) {
      Entry entry = cache.get(next);
      bytes += entry.getSerializedSize();
      if (bytes > maxBytes && !entries.isEmpty()) {
        break;
      }
      entries.add(entry);
    }
    return entries;
  }

  @Override
  public long term(long index) {
    if (index == truncatedIndex) {
      return truncatedTerm;
    }
    if (index < truncatedIndex) {
      throw new CompactedException("entry " + index + " of region " + regionId + " is compacted");
    }
    if (index > lastIndex) {
      throw new UnavailableException("entry " + index + " of region " + regionId);
    }
    if (index >= lastTermFrom) {
      return lastTerm;
    }
    if (cache.contains(index)) {
      return cache.get(index).getTerm();
    }
    int inPage = positionInPage(index);
    if (inPage >= 0) {
      return page.get(inPage).getTerm();
    }
    byte[] raw = log.entry(regionId, index);
    if (raw == null) {
      throw new CorruptionException(
          "KV:Raftstore:Corruption",
          "the Raft log of region " + regionId + " is missing entry " + index);
    }
    return parse(raw, index).getTerm();
  }

  @Override
  public long firstIndex() {
    return truncatedIndex + 1;
  }

  @Override
  public long lastIndex() {
    return lastIndex;
  }

  @Override
  public Snapshot snapshot(long requestIndex, long to) {
    return snapshots.snapshot(requestIndex, truncatedIndex, to);
  }

  void close() {
    cache.clear();
  }

  private Entry parse(byte[] raw, long index) {
    try {
      Entry entry = Entry.parseFrom(raw);
      if (entry.getIndex() != index) {
        throw new CorruptionException(
            "KV:Raftstore:Corruption",
            "the Raft log of region "
                + regionId
                + " holds entry "
                + entry.getIndex()
                + " instead of "
                + index);
      }
      return entry;
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "KV:Raftstore:Corruption",
          "entry " + index + " in the Raft log of region " + regionId + " cannot be decoded",
          e);
    }
  }
}
