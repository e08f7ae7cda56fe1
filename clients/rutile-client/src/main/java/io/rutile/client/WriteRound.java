package io.rutile.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Fanout;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One round of a {@link Bulk} operation: the group of entries that are written or deleted
 * concurrently. The entries are sorted and split into transactions with disjoint keys, which run in
 * parallel and mostly qualify for one-phase commit. Each round finishes before the next starts, so
 * a later write to a key wins. Owned by one thread.
 */
final class WriteRound {
  private static final int TRANSACTION_ENTRIES = 1024;
  private static final int TRANSACTION_BYTES = 448 << 10;
  private static final int PARALLEL_TRANSACTIONS = 8;
  private static final int MAX_BYTES = PARALLEL_TRANSACTIONS * TRANSACTION_BYTES;
  static final int MAX_ENTRIES = PARALLEL_TRANSACTIONS * TRANSACTION_ENTRIES;

  private final List<KeyValue> entries = new ArrayList<>();
  private long bytes;

  void add(KeyValue entry) {
    entries.add(entry);
    bytes += entry.key().size() + entry.value().size();
  }

  boolean isFull() {
    return entries.size() >= MAX_ENTRIES || bytes >= MAX_BYTES;
  }

  /** Returns the entries in insertion order. */
  List<KeyValue> entries() {
    return entries;
  }

  /** Returns the entries with indexes in [from, to). */
  WriteRound slice(int from, int to) {
    WriteRound slice = new WriteRound();
    entries.subList(from, to).forEach(slice::add);
    return slice;
  }

  CompletableFuture<Void> put(Rutile db, boolean raw) {
    return Fanout.runAll(
        batches(),
        PARALLEL_TRANSACTIONS,
        batch ->
            raw
                ? db.raw().direct().putAllAsync(batch)
                : update(db, txn -> batch.forEach(txn::put)));
  }

  CompletableFuture<Void> delete(Rutile db, boolean raw) {
    return Fanout.runAll(
        batches(),
        PARALLEL_TRANSACTIONS,
        batch ->
            raw
                ? db.raw().direct().deleteAllAsync(batch.keySet())
                : update(db, txn -> batch.keySet().forEach(txn::delete)));
  }

  private static CompletableFuture<Void> update(Rutile db, Consumer<Transaction> writes) {
    return db.runDirect(
        TransactionOptions.OPTIMISTIC, txn -> completedFuture(txn).thenAccept(writes));
  }

  private List<Map<Bytes, Bytes>> batches() {
    Map<Bytes, Bytes> sorted = new TreeMap<>();
    entries.forEach(entry -> sorted.put(entry.key(), entry.value()));
    List<Map<Bytes, Bytes>> batches = new ArrayList<>();
    Map<Bytes, Bytes> batch = Map.of();
    long batchBytes = 0;
    for (Map.Entry<Bytes, Bytes> entry : sorted.entrySet()) {
      int size = entry.getKey().size() + entry.getValue().size();
      if (batch.isEmpty()
          || batch.size() == TRANSACTION_ENTRIES
          || batchBytes + size > TRANSACTION_BYTES) {
        batch = new LinkedHashMap<>();
        batches.add(batch);
        batchBytes = 0;
      }
      batch.put(entry.getKey(), entry.getValue());
      batchBytes += size;
    }
    return batches;
  }
}
