package io.rutile.coprocessor.scan;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.txn.mvcc.RowBlock;
import java.util.List;

/**
 * Knows where stored rows have the columns of a scan. Owned by the thread that runs the request.
 */
public interface RowReader {
  /** Types of the columns, in the order of the scan's. */
  List<FieldType> schema();

  /** Makes {@link #columns} show this block's rows. */
  void locate(RowBlock block);

  StoredColumns columns();

  /** Another reader of the same columns, for rows that are kept apart. */
  RowReader another();
}
