package io.rutile.txn.mvcc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.EngineIterator;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An engine cursor that counts its steps and tries the neighbourhood before it seeks: a step costs
 * a fraction of a seek, and keys that are read in order are usually close. Owned by one thread.
 */
final class Cursor implements AutoCloseable {
  /** Steps to try before a seek. */
  static final int SEEK_BOUND = Threshold.of(8);

  /** Keys in a row that are sought without a try, at most. */
  private static final int UNTRIED_MAX = Threshold.of(16);

  private final EngineIterator iterator;
  private final CfStatistics statistics;
  private boolean valid;
  private byte @Nullable [] key;
  private byte @Nullable [] value;

  /** The target of the last seek. The engine's cursor may end anywhere past that row. */
  private byte[] sought = Bytes.EMPTY;

  /** Further keys to seek without a try, and how many that will be after the next vain one. */
  private int untried;

  private int nextUntried;

  Cursor(EngineIterator iterator, CfStatistics statistics) {
    this.iterator = iterator;
    this.statistics = statistics;
  }

  boolean valid() {
    return valid;
  }

  byte[] key() {
    byte[] current = key;
    if (current == null) {
      current = iterator.key();
      statistics.flowBytes += current.length;
      key = current;
    }
    return current;
  }

  byte[] value() {
    byte[] current = value;
    if (current == null) {
      current = iterator.value();
      statistics.flowBytes += current.length;
      value = current;
    }
    return current;
  }

  /**
   * Moves to the newest version at or below the one that {@code target} names of its key, and
   * otherwise to anywhere behind the key's versions.
   */
  boolean seekVersion(byte[] target) {
    statistics.seek++;
    sought = target;
    return moved(iterator.seek(target, target.length - KeyCodec.TIMESTAMP_LENGTH));
  }

  /** The same for a version that is not newer than the one at the cursor, of the same key. */
  boolean nearSeekVersion(byte[] target) {
    return stepTo(target, SEEK_BOUND) || (valid && seekVersion(target));
  }

  /**
   * The same for a key that is not before the last one. The rows to which an index leads are often
   * all far apart, so each vain try spares more of the following keys theirs.
   */
  boolean seekFurtherVersion(byte[] target) {
    if (untried > 0) {
      untried--;
      return stepTo(target, 0) || seekVersion(target);
    }
    if (stepTo(target, SEEK_BOUND)) {
      nextUntried = 0;
      return true;
    }
    if (valid) {
      untried = nextUntried;
      nextUntried = Math.min(2 * nextUntried + 1, UNTRIED_MAX);
    }
    return seekVersion(target);
  }

  /** Whether so many steps lead to the target or beyond. */
  boolean stepTo(byte[] target, int steps) {
    for (int step = 0; valid; step++) {
      if (Bytes.compare(key(), target) >= 0) {
        return true;
      }
      if (step == steps) {
        return false;
      }
      if (isOnRowOf(target)) {
        next();
      } else {
        step(); // An end before the target's row is left to the caller's seek.
      }
    }
    return false;
  }

  private boolean isOnRowOf(byte[] target) {
    int rowLength = target.length - KeyCodec.TIMESTAMP_LENGTH;
    return key().length == target.length
        && Arrays.equals(key(), 0, rowLength, target, 0, rowLength);
  }

  /** Moves on from a version. Returns false only if its row has no older one. */
  boolean next() {
    byte[] last = key();
    return step() || resumeAfter(last);
  }

  private boolean step() {
    statistics.next++;
    return moved(iterator.next());
  }

  /** An end within a row that was reached by steps proves nothing, so this seeks into that row. */
  private boolean resumeAfter(byte[] last) {
    byte[] row = Arrays.copyOf(last, last.length - KeyCodec.TIMESTAMP_LENGTH);
    long commitTs = KeyCodec.timestamp(last);
    return commitTs != 0
        && !KeyCodec.isVersionOf(sought, row)
        && seekVersion(KeyCodec.appendTimestamp(row, commitTs - 1));
  }

  private boolean moved(boolean isValid) {
    valid = isValid;
    key = null;
    value = null;
    return isValid;
  }

  @Override
  public void close() {
    iterator.close();
  }
}
