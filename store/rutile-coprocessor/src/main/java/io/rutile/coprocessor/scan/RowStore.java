package io.rutile.coprocessor.scan;

import io.rutile.base.bytes.KeyRange;
import io.rutile.txn.mvcc.BlockScanner;
import org.jspecify.annotations.Nullable;

/** The rows that a request may see: those of one region at one timestamp. */
@FunctionalInterface
public interface RowStore {
  /**
   * @param backward whether ranges are read from their ends
   * @param keyOnly whether values may be left out
   * @param commitTs whether it must be known when each row was committed
   */
  BlockScanner open(boolean backward, boolean keyOnly, boolean commitTs);

  /**
   * Where a row is whose key an index has told: perhaps in another region than the index.
   *
   * @param table the keys of all rows of its table
   * @return null when the row cannot be read here and now
   */
  default @Nullable Place placeOf(byte[] key, KeyRange table) {
    return null;
  }

  /** Rows with neighbouring keys that can be read together. */
  interface Place {
    boolean has(byte[] key);

    /**
     * @param keyOnly as for {@link RowStore#open}, like {@code commitTs}
     */
    BlockScanner open(boolean keyOnly, boolean commitTs);
  }

  /** Bytes in front of each key that say whose tables these are; none without keyspaces. */
  default int keyPrefix() {
    return 0;
  }
}
