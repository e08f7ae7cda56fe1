package io.rutile.bench.oltp;

/** The sysbench scripts that a session can run. */
enum SysbenchWorkload {
  /** One autocommit read by primary key. */
  POINT_SELECT,
  /** Ten reads by primary key and four range queries. */
  READ_ONLY,
  /** The statements of {@link #READ_ONLY}, then those of {@link #WRITE_ONLY}. */
  READ_WRITE,
  /** An update of the indexed column, one of another column, a delete and an insert. */
  WRITE_ONLY,
  /** An autocommit update of the same row by all sessions. */
  HOT_ROW
}
