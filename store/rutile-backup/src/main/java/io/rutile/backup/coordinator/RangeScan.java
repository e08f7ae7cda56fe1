package io.rutile.backup.coordinator;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.RutileException;
import io.rutile.proto.backup.BackupRange;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.backup.Error;
import io.rutile.proto.kvrpcpb.KeyError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Sends a backup request to every store, in rounds, until responses cover each key of the given
 * ranges exactly once. The ranges of regions that move, split or have locks are retried in the next
 * round.
 *
 * <p>Used once. Responses arrive on one thread per store; the monitor guards the state and is never
 * held across a wait.
 */
final class RangeScan {
  /** Bounds the size of a request. */
  private static final int RANGES_PER_ROUND = 1024;

  private static final Duration RETRY_DELAY = Duration.ofMillis(300);

  /** Much longer than it takes to elect new leaders for the regions of a dead store. */
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

  private final ClusterClient cluster;
  private final CoordinatorContext context;
  private final BackupRequest request;
  private final Coverage coverage;
  private final List<BackupRange> completed = new ArrayList<>();
  private final List<Long> resolvedLocks = new ArrayList<>();

  private record RoundErrors(Queue<KeyError> locks, Queue<String> errors) {}

  RangeScan(
      ClusterClient cluster,
      CoordinatorContext context,
      BackupRequest request,
      List<KeyRange> spans) {
    this.cluster = cluster;
    this.context = context;
    this.request = request;
    this.coverage = new Coverage(spans);
  }

  /**
   * Marks a range as done, unless it overlaps a completed range. That can happen because two
   * leaders may answer for one region.
   */
  synchronized boolean complete(BackupRange range) {
    return coverage.cover(
            new KeyRange(range.getStartKey().toByteArray(), range.getEndKey().toByteArray()))
        && completed.add(range);
  }

  synchronized List<BackupRange> completed() {
    return List.copyOf(completed);
  }

  private synchronized int completedCount() {
    return completed.size();
  }

  private synchronized List<io.rutile.proto.kvrpcpb.KeyRange> missing() {
    return coverage.missing(RANGES_PER_ROUND);
  }

  /**
   * Runs rounds until all ranges are covered, and returns the completed ranges.
   *
   * @param operation the name of the scan, for error messages
   * @param onRange called on any thread after each completed range
   * @param onRound called after each round that completed a range
   */
  List<BackupRange> run(String operation, Runnable onRange, Runnable onRound) {
    long lastProgressNanos = context.clock().monotonicNanos();
    for (List<io.rutile.proto.kvrpcpb.KeyRange> ranges = missing();
        !ranges.isEmpty();
        ranges = missing()) {
      int before = completedCount();
      RoundErrors roundErrors = runRound(ranges, onRange);
      long now = context.clock().monotonicNanos();
      if (completedCount() > before) {
        lastProgressNanos = now;
        onRound.run();
        continue;
      }
      for (String error : roundErrors.errors()) {
        if (StoreErrors.isPermanent(error)) {
          throw StoreErrors.failed(operation, error);
        }
      }
      if (!roundErrors.locks().isEmpty()) {
        lastProgressNanos = now; // Waiting for a live transaction never times out.
      } else if (now - lastProgressNanos > STALL_TIMEOUT.toNanos()) {
        String key = Bytes.hex(ranges.getFirst().getStartKey().toByteArray());
        throw StoreErrors.failed(
            operation,
            Objects.requireNonNullElse(
                roundErrors.errors().peek(), "no leader serves key [" + key + "]"));
      }
      context.sleep(RETRY_DELAY);
    }
    return completed();
  }

  private RoundErrors runRound(List<io.rutile.proto.kvrpcpb.KeyRange> ranges, Runnable onRange) {
    BackupRequest.Builder builder = request.toBuilder().addAllSubRanges(ranges);
    builder.getContextBuilder().addAllResolvedLocks(resolvedLocks);
    BackupRequest round = builder.build();
    RoundErrors roundErrors =
        new RoundErrors(new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>());
    try {
      List<Long> stores = cluster.storeIds();
      context.forEach(
          stores, stores.size(), store -> scanStore(store, round, roundErrors, onRange));
      if (!roundErrors.locks().isEmpty()) {
        cluster.resolveLocks(
            List.copyOf(roundErrors.locks()), request.getEndVersion(), resolvedLocks);
      }
    } catch (RutileException e) {
      roundErrors.errors().add(StoreErrors.transientMessage(e));
    }
    return roundErrors;
  }

  private void scanStore(
      long storeId, BackupRequest round, RoundErrors roundErrors, Runnable onRange) {
    try {
      cluster.backup(
          storeId,
          round,
          response -> {
            Error error = response.getError();
            if (error.hasKvError()) {
              roundErrors.locks().add(error.getKvError());
            } else if (!response.hasError()) {
              if (complete(range(response))) {
                onRange.run();
              }
            } else if (!error.hasRegionError()) {
              roundErrors.errors().add("store " + storeId + ": " + error.getMsg());
            }
          });
    } catch (RutileException e) {
      roundErrors.errors().add(String.valueOf(e.getMessage()));
    }
  }

  private static BackupRange range(BackupResponse response) {
    return BackupRange.newBuilder()
        .setStartKey(response.getStartKey())
        .setEndKey(response.getEndKey())
        .addAllFiles(response.getFilesList())
        .build();
  }
}
