package io.rutile.coprocessor.scan;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.txn.mvcc.RowBlock;
import java.util.List;

/** Locates a scan's columns in stored rows. Owned by the thread that runs the request. */
public interface RowReader {
  /** The column types, in scan order. */
  List<FieldType> schema();

  /** Points {@link #columns} at this block's rows. */
  void locate(RowBlock block);

  StoredColumns columns();

  /** Returns a new reader of the same columns, for rows that are kept in another block. */
  RowReader newReader();
}
