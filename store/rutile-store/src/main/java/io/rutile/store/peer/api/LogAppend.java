package io.rutile.store.peer.api;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One Ready of one peer on its way to the log, with the promises that wait for it. Owned by: the
 * store loop; the log writer only records when it was written.
 *
 * <p>Once it is durable the loop sends the promises. Its peer learns of it when it is looked at for
 * another reason, since for most there is nothing to be done about it; where there is, the peer
 * {@link #isAwaited awaits} it.
 */
public final class LogAppend {
  private final long regionId;
  private final boolean fromLeader;
  private final List<Entry> entries;
  private final @Nullable RaftLocalState state;
  private final @Nullable Snapshot snapshot;
  private final long bytes;
  private long readyNumber;
  private long restartAt;
  private List<RaftMessage> persistedMessages;
  private boolean awaited;
  private boolean durable;
  private long writeStartNanos;
  private long writeEndNanos;
  private @Nullable LogAppend next;

  /**
   * @param state term, vote and commit to store, null when they are as stored
   * @param snapshot what the log begins with anew, null in general
   */
  public LogAppend(
      long regionId,
      boolean fromLeader,
      long readyNumber,
      List<Entry> entries,
      @Nullable RaftLocalState state,
      @Nullable Snapshot snapshot,
      List<RaftMessage> persistedMessages) {
    this.regionId = regionId;
    this.fromLeader = fromLeader;
    this.readyNumber = readyNumber;
    this.entries = entries;
    this.state = state;
    this.snapshot = snapshot;
    this.persistedMessages = persistedMessages;
    long size = 0;
    for (Entry entry : entries) {
      size += entry.getSerializedSize();
    }
    this.bytes = size;
    this.awaited = state != null || snapshot != null;
  }

  // What goes to the log.

  public long regionId() {
    return regionId;
  }

  public boolean isFromLeader() {
    return fromLeader;
  }

  public List<Entry> entries() {
    return entries;
  }

  /** Size of the entries. */
  public long bytes() {
    return bytes;
  }

  public @Nullable RaftLocalState state() {
    return state;
  }

  /** When not 0, the log is dropped and begins anew at this index. */
  public long restartAt() {
    return restartAt;
  }

  /** Before it is handed to the log. */
  public void restartAt(long index) {
    restartAt = index;
  }

  /** Called by the thread that wrote it, before the loop hears that it is durable. */
  public void onWritten(long startNanos, long endNanos) {
    writeStartNanos = startNanos;
    writeEndNanos = endNanos;
  }

  // What follows.

  public long writeStartNanos() {
    return writeStartNanos;
  }

  public long writeEndNanos() {
    return writeEndNanos;
  }

  public long readyNumber() {
    return readyNumber;
  }

  public @Nullable Snapshot snapshot() {
    return snapshot;
  }

  /** The peer's next one. */
  public @Nullable LogAppend next() {
    return next;
  }

  public void linkNext(LogAppend later) {
    next = later;
  }

  /** A later Ready has nothing to write: it is durable together with this one. */
  public void join(long laterNumber, List<RaftMessage> laterMessages) {
    readyNumber = laterNumber;
    if (!laterMessages.isEmpty()) {
      List<RaftMessage> all = new ArrayList<>(persistedMessages);
      all.addAll(laterMessages);
      persistedMessages = all;
    }
  }

  /** The peer wants to be told at once. */
  public void await() {
    awaited = true;
  }

  public boolean isAwaited() {
    return awaited;
  }

  /** The peer is gone: nobody keeps its promises. */
  public void abandon() {
    persistedMessages = List.of();
    awaited = false;
  }

  /** It is on disk, with all before it; the promises may leave. */
  public List<RaftMessage> onDurable() {
    durable = true;
    List<RaftMessage> kept = persistedMessages;
    persistedMessages = List.of();
    return kept;
  }

  public boolean isDurable() {
    return durable;
  }
}
