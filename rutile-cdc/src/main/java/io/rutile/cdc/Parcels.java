package io.rutile.cdc;

import io.rutile.proto.cdcpb.Event.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Gathers rows into parcels, each of which becomes one event. Owned by one thread. */
final class Parcels {
  private static final int ROWS_MAX = 256;
  private static final long BYTES_MAX = 1 << 20;

  private final Predicate<List<Row>> client;
  private List<Row> rows = new ArrayList<>();
  private long bytes;

  /**
   * @param client takes a parcel, and says whether it wants more
   */
  Parcels(Predicate<List<Row>> client) {
    this.client = client;
  }

  /** Returns false when nothing more is wanted. */
  boolean add(Row row) {
    rows.add(row);
    bytes += row.getSerializedSize();
    return (bytes < BYTES_MAX && rows.size() < ROWS_MAX) || flush();
  }

  /** Sends what is gathered; returns false when nothing more is wanted. */
  boolean flush() {
    if (rows.isEmpty()) {
      return true;
    }
    List<Row> full = rows;
    rows = new ArrayList<>();
    bytes = 0;
    return client.test(full);
  }
}
