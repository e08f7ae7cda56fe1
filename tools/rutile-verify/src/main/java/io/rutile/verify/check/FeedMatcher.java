package io.rutile.verify.check;

import com.google.protobuf.ByteString;
import io.rutile.base.text.Texts;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * Turns the rows of one change feed subscription into committed changes by TiCDC's rules, and
 * reports what TiCDC would treat as fatal or would leak.
 *
 * <p>A COMMIT takes its value and old value from its PREWRITE. Until INITIALIZED the incremental
 * scan and live events may interleave, so a COMMIT or ROLLBACK may precede its PREWRITE or lack
 * one. Afterwards every COMMIT needs its PREWRITE, and every PREWRITE must end in a COMMIT or
 * ROLLBACK before the key is locked again. Nothing may commit at or below a resolved ts.
 *
 * <p>Not thread-safe.
 */
public final class FeedMatcher {
  private record Lock(ByteString key, long startTs) {
    static Lock of(Row row) {
      return new Lock(row.getKey(), row.getStartTs());
    }
  }

  private final long checkpointTs;
  private final Consumer<Row> changeConsumer;
  private final Consumer<String> violations;
  private final LongPredicate mayBeErased;
  private final Map<Lock, Row> prewrites = new LinkedHashMap<>();
  private final List<Row> pendingRows = new ArrayList<>();
  private boolean strict = true;
  private boolean initialized;
  private long resolvedTs;

  /**
   * @param checkpointTs the timestamp after which the subscription requested changes
   * @param changeConsumer receives each change with its commit ts, value and old value
   */
  public FeedMatcher(long checkpointTs, Consumer<Row> changeConsumer, Consumer<String> violations) {
    this(checkpointTs, changeConsumer, violations, _ -> false);
  }

  /**
   * @param mayBeErased tests whether a range deletion may have erased the locks of a given start
   *     ts; the prewrites of such a transaction need not be matched
   */
  public FeedMatcher(
      long checkpointTs,
      Consumer<Row> changeConsumer,
      Consumer<String> violations,
      LongPredicate mayBeErased) {
    this.mayBeErased = mayBeErased;
    this.checkpointTs = checkpointTs;
    this.changeConsumer = changeConsumer;
    this.violations = violations;
  }

  /**
   * Reports only what TiCDC treats as fatal. TiKV may repeat a resolved ts, and may leave a
   * PREWRITE without its ROLLBACK.
   */
  public void tolerateTikv() {
    strict = false;
  }

  public void onRow(Row row) {
    switch (row.getType()) {
      case PREWRITE -> prewrite(row);
      case COMMIT, ROLLBACK -> {
        if (!initialized) {
          pendingRows.add(row);
        } else if (!match(row) && row.getType() == LogType.COMMIT) {
          violations.accept("COMMIT without PREWRITE: " + describe(row));
        }
      }
      case COMMITTED -> {
        requireUnlocked(row);
        emit(row);
      }
      case INITIALIZED -> {
        initialized = true;
        pendingRows.forEach(this::match);
        pendingRows.clear();
      }
      case UNKNOWN, UNRECOGNIZED -> {
        // TiKV sends an empty row for the commit of a lock that changes no value.
        if (strict || !row.getKey().isEmpty()) {
          violations.accept("unknown row type: " + row);
        }
      }
    }
  }

  private void prewrite(Row row) {
    requireUnlocked(row);
    // TiCDC treats a repeated prewrite without a value as a heartbeat.
    prewrites.merge(
        Lock.of(row), row, (old, repeated) -> row.getValue().isEmpty() ? old : repeated);
  }

  private void requireUnlocked(Row row) {
    for (Row pending : prewrites.values()) {
      if (strict
          && initialized
          && pending.getKey().equals(row.getKey())
          && pending.getStartTs() != row.getStartTs()
          && !mayBeErased.test(pending.getStartTs())) {
        violations.accept(
            "PREWRITE never matched: " + describe(pending) + " is followed by " + describe(row));
      }
    }
  }

  private boolean match(Row commitOrRollback) {
    Row prewrite = prewrites.remove(Lock.of(commitOrRollback));
    if (prewrite != null && commitOrRollback.getType() == LogType.COMMIT) {
      emit(
          commitOrRollback.toBuilder()
              .setValue(prewrite.getValue())
              .setOldValue(prewrite.getOldValue())
              .build());
    }
    return prewrite != null;
  }

  private void emit(Row row) {
    if (row.getCommitTs() <= resolvedTs()) {
      violations.accept(describe(row) + " is at or below the resolved ts " + resolvedTs());
    }
    changeConsumer.accept(row);
  }

  public void onResolved(long timestamp) {
    if (!strict && (!initialized || timestamp <= resolvedTs)) {
      return;
    }
    if (!initialized) {
      violations.accept("resolved ts " + timestamp + " before INITIALIZED");
    } else if (timestamp <= resolvedTs) {
      violations.accept("resolved ts falls from " + resolvedTs + " to " + timestamp);
    } else {
      resolvedTs = timestamp;
    }
  }

  /** Returns the timestamp up to which all changes have been delivered. */
  public long resolvedTs() {
    return Math.max(checkpointTs, resolvedTs);
  }

  /** Describes the prewrites that are still waiting for a COMMIT or ROLLBACK. */
  public List<String> unmatched() {
    return prewrites.values().stream()
        .filter(row -> strict && !mayBeErased.test(row.getStartTs()))
        .map(FeedMatcher::describe)
        .toList();
  }

  private static String describe(Row row) {
    return Texts.format(
        "%s of %s (start ts %d, commit ts %d)",
        row.getType(), row.getKey().toStringUtf8(), row.getStartTs(), row.getCommitTs());
  }
}
