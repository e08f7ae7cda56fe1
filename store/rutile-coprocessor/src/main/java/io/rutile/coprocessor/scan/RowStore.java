package io.rutile.coprocessor.scan;

import io.rutile.base.bytes.KeyRange;
import io.rutile.txn.mvcc.BlockScanner;
import org.jspecify.annotations.Nullable;

/**
 * The rows that a request may see at its timestamp: those of its region, and those that an index
 * lookup locates.
 */
@FunctionalInterface
public interface RowStore {
  /**
   * Opens a scanner.
   *
   * @param keyOnly whether values may be omitted
   * @param commitTs whether each row's commit timestamp is needed
   */
  BlockScanner open(boolean backward, boolean keyOnly, boolean commitTs);

  /**
   * Locates a row for an index lookup. The row may be in a different region than the index.
   *
   * @param tableRange the key range of the table's rows
   * @return null if the row cannot be read locally right now
   */
  default @Nullable Location locate(byte[] key, KeyRange tableRange) {
    return null;
  }

  /** A range of rows that can be read together. */
  interface Location {
    boolean contains(byte[] key);

    /** The parameters are as for {@link RowStore#open}. */
    BlockScanner open(boolean keyOnly, boolean commitTs);
  }

  /** The length of the keyspace prefix of each key; 0 without keyspaces. */
  default int keyPrefix() {
    return 0;
  }
}
