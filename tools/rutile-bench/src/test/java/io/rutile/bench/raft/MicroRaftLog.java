package io.rutile.bench.raft;

import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/**
 * One log for all nodes of a store: a thread writes what they flush while the write before is under
 * way together, with one fsync. A node waits for it on its virtual thread, as MicroRaft asks.
 */
final class MicroRaftLog implements AutoCloseable {
  /** Writes after which segments without live data are given back. */
  private static final int PURGE_INTERVAL = 1 << 10;

  private record Flush(List<Consumer<RaftLogBatch>> changes, CompletableFuture<Void> done) {}

  private static final Flush LAST = new Flush(List.of(), new CompletableFuture<>());

  private final RaftLog log;
  private final BlockingQueue<Flush> flushes = new LinkedBlockingQueue<>();
  private final Thread writer = Thread.ofPlatform().name("microraft-log").start(this::write);

  MicroRaftLog(RaftLog log) {
    this.log = log;
  }

  private void write() {
    List<Flush> turn = new ArrayList<>();
    for (long writes = 1; true; writes++) {
      try {
        turn.add(flushes.take());
      } catch (InterruptedException e) {
        return;
      }
      flushes.drainTo(turn);
      RaftLogBatch batch = log.newBatch();
      turn.forEach(flush -> flush.changes().forEach(change -> change.accept(batch)));
      log.write(batch, true);
      turn.forEach(flush -> flush.done().complete(null));
      if (turn.contains(LAST)) {
        return;
      }
      turn.clear();
      if (writes % PURGE_INTERVAL == 0) {
        log.purge(group -> {});
      }
    }
  }

  @Override
  public void close() throws InterruptedException {
    flushes.add(LAST);
    writer.join();
    log.close();
  }

  RaftStore group(int group) {
    return new Group(group);
  }

  /** What one node writes. Used by that node's tasks, one at a time. */
  private final class Group implements RaftStore {
    private final int group;
    private List<Consumer<RaftLogBatch>> changes = new ArrayList<>();
    private long lastIndex;

    Group(int group) {
      this.group = group;
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) {}

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) {}

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) {
      int votedFor = state.getVotedFor() == null ? 0 : (Integer) state.getVotedFor().getId();
      byte[] bytes = ByteBuffer.allocate(8).putInt(state.getTerm()).putInt(votedFor).array();
      changes.add(batch -> batch.putState(group, bytes));
      flush();
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) {
      long first = entries.getFirst().getIndex();
      List<byte[]> encoded = new ArrayList<>(entries.size());
      for (LogEntry entry : entries) {
        byte[] operation = (byte[]) entry.getOperation();
        encoded.add(
            ByteBuffer.allocate(4 + operation.length)
                .putInt(entry.getTerm())
                .put(operation)
                .array());
      }
      changes.add(batch -> batch.append(group, first, encoded));
      lastIndex = entries.getLast().getIndex();
    }

    /** A chunk has nothing but a count; what matters is where the log goes on. */
    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) {
      if (chunk.getIndex() > lastIndex) {
        lastIndex = chunk.getIndex();
        changes.add(batch -> batch.reset(group, chunk.getIndex() + 1));
      }
    }

    /** The entries that come next replace the tail. */
    @Override
    public void truncateLogEntriesFrom(long index) {
      lastIndex = index - 1;
    }

    @Override
    public void truncateLogEntriesUntil(long index) {
      changes.add(batch -> batch.compact(group, index + 1));
    }

    @Override
    public void deleteSnapshotChunks(long index, int count) {}

    @Override
    public void flush() {
      if (changes.isEmpty()) {
        return;
      }
      Flush flush = new Flush(changes, new CompletableFuture<>());
      changes = new ArrayList<>();
      flushes.add(flush);
      flush.done().join();
    }
  }
}
