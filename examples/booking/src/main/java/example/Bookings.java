package example;

import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.TransactionOptions;
import java.time.Instant;

/**
 * Bookings of rooms that never overlap. Two guests who want overlapping times write different keys,
 * and there is no key for them to lock, so under snapshot isolation both would succeed.
 */
public final class Bookings {
  private final Rutile db;

  public Bookings(Rutile db) {
    this.db = db;
  }

  /**
   * Books a room from {@code start} up to {@code end}, to the millisecond.
   *
   * @return false if the room is taken for any of that time
   */
  public boolean book(int room, Instant start, Instant end) {
    long from = start.toEpochMilli();
    long to = end.toEpochMilli();
    if (from < 0 || from >= to) {
      throw new IllegalArgumentException("not a period after 1970: " + start + " to " + end);
    }
    return db.run(
        TransactionOptions.SERIALIZABLE,
        txn -> {
          // Only the last booking that starts before the requested end can overlap. The commit
          // checks only the range between that booking and the end, so bookings elsewhere in the
          // calendar do not conflict.
          boolean taken =
              txn.scan(Range.of(key(room, 0), key(room, to))).reverse().limit(1).stream()
                  .anyMatch(previous -> previous.value().toLong() > from);
          if (!taken) {
            txn.put(key(room, from), Bytes.ofLong(to));
          }
          return !taken;
        });
  }

  /**
   * Returns a booking's key, which contains its start time. The value is its end time.
   */
  private static Bytes key(int room, long startMillis) {
    return Bytes.of("booking/" + room + "/").concat(Bytes.ofLong(startMillis));
  }
}
