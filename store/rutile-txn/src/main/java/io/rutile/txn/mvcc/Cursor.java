package io.rutile.txn.mvcc;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.PrefixCursor;
import org.jspecify.annotations.Nullable;

/**
 * A write CF cursor over the versions of one key at a time, newest first. It records read
 * statistics, and can try a few steps (calls of next) before it seeks, since keys that are read in
 * order are usually close together. Owned by one thread.
 */
final class Cursor implements AutoCloseable {
  /** Steps to try before a seek. */
  static final int SEEK_BOUND = Threshold.of(8);

  /** The maximum number of consecutive keys to seek without first trying steps. */
  private static final int MAX_DIRECT_SEEKS = Threshold.of(16);

  private final PrefixCursor inner;
  private final CfStatistics statistics;
  private int versionLength;
  private boolean valid;
  private long commitTs;
  private byte @Nullable [] value;

  /**
   * The backoff of {@link #adaptiveSeekVersion}: how many more keys to seek without trying steps,
   * and how many to seek that way after the next failed attempt.
   */
  private int directSeeksLeft;

  private int nextDirectSeeks;

  Cursor(PrefixCursor inner, CfStatistics statistics) {
    this.inner = inner;
    this.statistics = statistics;
  }

  /** False once the key has no older version. */
  boolean valid() {
    return valid;
  }

  long commitTs() {
    return commitTs;
  }

  byte[] value() {
    byte[] current = value;
    if (current == null) {
      current = inner.value();
      statistics.flowBytes += current.length;
      value = current;
    }
    return current;
  }

  /** Moves to the newest version of the target's key at or below the target's timestamp. */
  void seekVersion(byte[] target) {
    statistics.seek++;
    versionLength = target.length;
    onMoved(inner.seek(target, target.length - KeyCodec.TIMESTAMP_LENGTH));
  }

  /** Like {@link #seekVersion}, for a target that is probably a few entries ahead. */
  void nearSeekVersion(byte[] target) {
    if (!stepTo(target, SEEK_BOUND)) {
      seekVersion(target);
    }
  }

  /**
   * Like {@link #nearSeekVersion}, for the next key of a batch. The rows of an index lookup are
   * often all far apart, so each failed attempt to step makes more of the following keys seek
   * directly.
   */
  void adaptiveSeekVersion(byte[] target) {
    long stepsBefore = statistics.next;
    if (directSeeksLeft > 0) {
      directSeeksLeft--;
      if (stepTo(target, 0)) {
        return;
      }
    } else if (stepTo(target, SEEK_BOUND)) {
      nextDirectSeeks = 0;
      return;
    } else if (statistics.next - stepsBefore == SEEK_BOUND) {
      directSeeksLeft = nextDirectSeeks;
      nextDirectSeeks = Math.min(2 * nextDirectSeeks + 1, MAX_DIRECT_SEEKS);
    }
    seekVersion(target);
  }

  /**
   * Tries to reach the target by steps alone. If it returns false, the next move must be a seek.
   */
  boolean stepTo(byte[] target, int maxSteps) {
    int steps = inner.trySteps(target, target.length - KeyCodec.TIMESTAMP_LENGTH, maxSteps);
    statistics.next += steps < 0 ? ~steps : steps;
    versionLength = target.length;
    onMoved(inner.valid());
    return steps >= 0;
  }

  void next() {
    statistics.next++;
    onMoved(inner.next());
  }

  /**
   * Updates the cursor's state after a move. RawKV can put keys of any length into the write CF, so
   * a key of a different length is not treated as a version of the current key.
   */
  private void onMoved(boolean hasEntry) {
    value = null;
    valid = false;
    if (hasEntry) {
      byte[] key = inner.key();
      statistics.flowBytes += key.length;
      valid = key.length == versionLength;
      commitTs = valid ? KeyCodec.timestamp(key) : 0;
    }
  }

  @Override
  public void close() {
    inner.close();
  }
}
