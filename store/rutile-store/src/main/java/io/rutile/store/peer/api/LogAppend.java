package io.rutile.store.peer.api;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One Ready's write to the Raft log, with the messages that must wait for it. Owned by: the store
 * loop; the log writer only records the time of the write.
 *
 * <p>The loop sends the messages once the write is durable. The peer usually need not react, so it
 * finds out the next time it runs, unless it has {@linkplain #requestNotification requested a
 * notification}.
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
   * Creates an append.
   *
   * @param state the hard state to store, or null if it is unchanged
   * @param snapshot the snapshot after which the log restarts, if any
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

  public long regionId() {
    return regionId;
  }

  public boolean isFromLeader() {
    return fromLeader;
  }

  public List<Entry> entries() {
    return entries;
  }

  public long bytes() {
    return bytes;
  }

  public @Nullable RaftLocalState state() {
    return state;
  }

  /** If not 0, the log is dropped and restarts at this index. */
  public long restartAt() {
    return restartAt;
  }

  /** Makes the log restart at this index. Call before the append is handed to the log writer. */
  public void restartAt(long index) {
    restartAt = index;
  }

  /** Called by the writing thread, before it notifies the loop. */
  public void onWritten(long startNanos, long endNanos) {
    writeStartNanos = startNanos;
    writeEndNanos = endNanos;
  }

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

  /** The same peer's next append. */
  public @Nullable LogAppend next() {
    return next;
  }

  public void linkNext(LogAppend later) {
    next = later;
  }

  /** Attaches a later Ready that has nothing to write, and so becomes durable with this one. */
  public void join(long laterNumber, List<RaftMessage> laterMessages) {
    readyNumber = laterNumber;
    if (!laterMessages.isEmpty()) {
      List<RaftMessage> all = new ArrayList<>(persistedMessages);
      all.addAll(laterMessages);
      persistedMessages = all;
    }
  }

  /** Makes the loop notify the peer as soon as the append is durable. */
  public void requestNotification() {
    awaited = true;
  }

  public boolean isAwaited() {
    return awaited;
  }

  /** Drops the messages and the notification, since the peer is destroyed. */
  public void abandon() {
    persistedMessages = List.of();
    awaited = false;
  }

  /** Marks this append as durable, as all earlier ones are, and returns the messages to send. */
  public List<RaftMessage> onDurable() {
    durable = true;
    List<RaftMessage> messages = persistedMessages;
    persistedMessages = List.of();
    return messages;
  }

  public boolean isDurable() {
    return durable;
  }
}
