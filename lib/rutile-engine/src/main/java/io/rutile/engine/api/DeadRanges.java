package io.rutile.engine.api;

import io.rutile.base.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * Key ranges of the write CF in which every row is deleted, as seen by one snapshot, so that scans
 * can seek past them. Scans find such ranges and report them for use with later snapshots. Keys
 * have no data prefix.
 */
public interface DeadRanges {
  /** Has no ranges, and ignores reports. */
  DeadRanges NONE =
      new DeadRanges() {
        @Override
        public @Nullable Range rangeContaining(byte[] key) {
          return null;
        }

        @Override
        public void report(Range range) {}

        @Override
        public int minRows() {
          return Integer.MAX_VALUE;
        }
      };

  /**
   * No row in [start, end) has a value at or after {@code deletedTs}.
   *
   * @param start a row's key, or any key before its versions
   * @param end a key after the versions of a row
   */
  record Range(byte[] start, byte[] end, long deletedTs) {}

  /** The known range that contains the key. */
  @Nullable Range rangeContaining(byte[] key);

  /** Reports a dead range that a scan of this snapshot has found. */
  void report(Range range);

  /** The minimum number of deleted rows in a range that is worth reporting. */
  int minRows();

  /** Returns a view that clamps keys below {@code lower}, the reader's lower bound, up to it. */
  default DeadRanges withLowerBound(byte[] lower) {
    DeadRanges delegate = this;
    return new DeadRanges() {
      @Override
      public @Nullable Range rangeContaining(byte[] key) {
        return delegate.rangeContaining(clamp(key));
      }

      @Override
      public void report(Range range) {
        delegate.report(new Range(clamp(range.start()), range.end(), range.deletedTs()));
      }

      @Override
      public int minRows() {
        return delegate.minRows();
      }

      private byte[] clamp(byte[] key) {
        return Bytes.compare(key, lower) < 0 ? lower : key;
      }
    };
  }
}
