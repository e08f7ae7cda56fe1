package example;

import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Watch;
import java.util.Optional;

/** A queue that any number of processes can share. No item goes to two consumers. */
public final class WorkQueue {
  private final Rutile db;
  private final Bytes prefix;

  public WorkQueue(Rutile db, String name) {
    this.db = db;
    this.prefix = Bytes.of("queue/" + name + "/");
  }

  /** Appends an item. Timestamps are unique and ascend, so producers never conflict. */
  public void add(String item) {
    db.update(txn -> txn.put(prefix.concat(Bytes.ofLong(txn.startTimestamp())), Bytes.of(item)));
  }

  /** Removes the oldest item. If consumers race for it, the losers retry with the next one. */
  public Optional<String> poll() {
    return db.run(txn -> {
      Optional<KeyValue> head = txn.scan(Range.prefix(prefix)).limit(1).stream().findFirst();
      head.ifPresent(entry -> txn.delete(entry.key()));
      return head.map(entry -> entry.value().toUtf8());
    });
  }

  /** Removes the oldest item, and waits for one if there is none. */
  public String take() throws InterruptedException {
    long beforePoll = db.timestamp();
    Optional<String> item = poll();
    if (item.isPresent()) {
      return item.get();
    }
    // The watch starts before the poll did, so it cannot miss an item that the poll missed.
    try (Watch watch = db.watch(prefix, beforePoll)) {
      while (item.isEmpty()) {
        if (!watch.take().isDelete()) {
          item = poll();
        }
      }
      return item.get();
    }
  }
}
