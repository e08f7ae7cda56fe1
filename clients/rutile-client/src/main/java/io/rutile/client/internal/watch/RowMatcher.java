package io.rutile.client.internal.watch;

import com.google.protobuf.ByteString;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Turns the CDC rows of one subscription into committed changes. A two-phase commit arrives as a
 * PREWRITE, which has the value, and a COMMIT, which has the timestamp.
 *
 * <p>Until INITIALIZED, TiKV interleaves new rows with the rows of its incremental scan, so a
 * COMMIT or ROLLBACK can overtake its PREWRITE. COMMIT and ROLLBACK rows are therefore deferred
 * until INITIALIZED. Owned by the watch thread.
 */
final class RowMatcher {
  private record LockId(long startTs, ByteString key) {
    static LockId of(Row row) {
      return new LockId(row.getStartTs(), row.getKey());
    }
  }

  private final ChangeBuffer buffer;
  private final MemoryTracker memory;
  private final Map<LockId, Row> prewrites = new HashMap<>();
  private final List<Row> deferred = new ArrayList<>();
  private final long checkpointTs;
  private long bytes;
  private boolean initialized;

  /**
   * Whether prewrites were dropped. If so, a COMMIT without a prewrite does not imply that the scan
   * has delivered the row.
   */
  private boolean droppedPrewrites;

  RowMatcher(long checkpointTs, ChangeBuffer buffer, MemoryTracker memory) {
    this.checkpointTs = checkpointTs;
    this.buffer = buffer;
    this.memory = memory;
  }

  void onRow(Row row) {
    switch (row.getType()) {
      case PREWRITE -> onPrewrite(row);
      case COMMITTED -> emit(row.getCommitTs(), row);
      case COMMIT, ROLLBACK -> {
        if (initialized) {
          applyOutcome(row);
        } else {
          deferred.add(row);
          addMemoryUsage(sizeOf(row));
        }
      }
      case INITIALIZED -> {
        applyDeferred();
        initialized = true;
      }
      case UNKNOWN, UNRECOGNIZED -> {}
    }
  }

  /**
   * Stores a prewrite. The same lock can arrive again: TiKV resends it without the value for a
   * heartbeat, and a pipelined transaction overwrites its own locks with higher generations.
   */
  private void onPrewrite(Row row) {
    boolean mayBeHeartbeat = row.getOpType() == Row.OpType.PUT && row.getValue().isEmpty();
    if (droppedPrewrites && (mayBeHeartbeat || row.getGeneration() > 0)) {
      return; // The earlier prewrite that this row has to be compared with may have been dropped.
    }
    Row existing = prewrites.get(LockId.of(row));
    if (existing == null
        || row.getGeneration() > existing.getGeneration()
        || (row.getGeneration() == existing.getGeneration() && !mayBeHeartbeat)) {
      prewrites.put(LockId.of(row), row);
      addMemoryUsage(sizeOf(row) - (existing == null ? 0 : sizeOf(existing)));
    }
  }

  private void applyDeferred() {
    for (Row row : deferred) {
      addMemoryUsage(-sizeOf(row));
      applyOutcome(row);
    }
    deferred.clear();
  }

  private void applyOutcome(Row outcome) {
    Row prewrite = prewrites.remove(LockId.of(outcome));
    if (prewrite != null) {
      addMemoryUsage(-sizeOf(prewrite));
    }
    if (outcome.getType() == LogType.ROLLBACK) {
      return;
    }
    if (prewrite != null) {
      emit(outcome.getCommitTs(), prewrite);
    } else if ((initialized || droppedPrewrites) && outcome.getCommitTs() > checkpointTs) {
      buffer.addMissing(Version.position(outcome.getCommitTs(), outcome.getKey()));
    } // Otherwise the incremental scan has found the row already committed.
  }

  private void emit(long commitTs, Row row) {
    if (commitTs > checkpointTs) {
      ByteString value = row.getOpType() == Row.OpType.DELETE ? null : row.getValue();
      buffer.add(new Version(commitTs, row.getKey(), value));
    }
  }

  /** Evicts all buffered rows. The affected changes are read from the store again later. */
  void evict() {
    droppedPrewrites |= bytes > 0;
    prewrites.values().forEach(row -> addMemoryUsage(-sizeOf(row)));
    prewrites.clear();
    applyDeferred();
  }

  /** Releases all memory permanently. */
  void close() {
    prewrites.clear();
    deferred.clear();
    addMemoryUsage(-bytes);
  }

  private static long sizeOf(Row row) {
    return MemoryTracker.OVERHEAD_BYTES + row.getSerializedSize();
  }

  private void addMemoryUsage(long delta) {
    bytes += delta;
    memory.add(delta);
  }
}
