package io.rutile.store.loop;

import com.google.protobuf.CodedOutputStream;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.store.peer.api.LogAppend;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A batch of one store loop's appends, encoded for the Raft log. Each loop serializes, compresses
 * and checksums its own entries, so that the single log writer only copies bytes.
 *
 * <p>{@code leaderBytes} and {@code followerBytes} estimate the heap used by the appends of leaders
 * and of followers. They count each entry twice, since it is held both as a protobuf message and in
 * encoded form.
 */
public record EncodedAppends(
    List<LogAppend> appends, RaftLogBatch changes, long leaderBytes, long followerBytes) {
  /** Estimates of the log's encoding overhead. */
  private static final int APPEND_OVERHEAD_BYTES = 96;

  private static final int ENTRY_OVERHEAD_BYTES = 8;

  private static final RaftLogBatch.Encoder<Entry> ENTRY_ENCODER =
      new RaftLogBatch.Encoder<>() {
        @Override
        public int size(Entry entry) {
          return entry.getSerializedSize();
        }

        @Override
        public void write(Entry entry, byte[] target, int offset) {
          try {
            entry.writeTo(CodedOutputStream.newInstance(target, offset, size(entry)));
          } catch (IOException e) {
            throw new IllegalStateException(
                "unexpected I/O error while writing to a byte array", e);
          }
        }
      };

  /** Encodes appends from the front of the list until the batch is large enough for one write. */
  static EncodedAppends encodeNextBatch(List<LogAppend> pending, RaftLog log) {
    List<LogAppend> appends = new ArrayList<>(pending.size());
    long bytes = 0;
    long leaderBytes = 0;
    while (appends.size() < pending.size() && 2 * bytes < LogWriteBatch.BATCH_HEAP_BYTES) {
      LogAppend append = pending.get(appends.size());
      appends.add(append);
      long size =
          append.bytes()
              + APPEND_OVERHEAD_BYTES
              + (long) ENTRY_OVERHEAD_BYTES * append.entries().size();
      bytes += size;
      leaderBytes += append.isFromLeader() ? size : 0;
    }
    RaftLogBatch changes = log.newBatch();
    changes.reserve(bytes);
    for (LogAppend append : appends) {
      encode(append, changes);
    }
    return new EncodedAppends(appends, changes, 2 * leaderBytes, 2 * (bytes - leaderBytes));
  }

  long heapBytes() {
    return leaderBytes + followerBytes;
  }

  private static void encode(LogAppend append, RaftLogBatch batch) {
    if (append.restartAt() > 0) {
      batch.reset(append.regionId(), append.restartAt());
    }
    if (!append.entries().isEmpty()) {
      long first = append.entries().getFirst().getIndex();
      batch.append(append.regionId(), first, append.entries(), ENTRY_ENCODER);
    }
    if (append.state() != null) {
      batch.putState(append.regionId(), append.state().toByteArray());
    }
  }
}
