package io.rutile.cdc;

import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;
import java.util.function.Predicate;

/** Makes the rows of one subscription, of transactions or of raw pairs. One thread at a time. */
interface RowSource {
  /**
   * Makes the rows of what a snapshot has that a client at {@code since} does not know.
   *
   * @param client takes each row, and says whether it wants more
   * @return false when the client wanted no more
   */
  boolean scan(RegionSnapshot snapshot, long since, Predicate<Row> client);

  /**
   * Makes the rows of an applied entry, in the order of its changes.
   *
   * @param client takes each at once, since what was before may be long; says whether it wants more
   */
  void rows(AppliedBatch batch, Predicate<Row> client);

  /** Up to when all rows are applied, where all commits up to {@code committed} are. Any thread. */
  long resolved(long committed);

  /** To be called when some rows are made and others may follow later. */
  void rest();
}
