package io.rutile.client;

import static java.util.Objects.requireNonNull;

import io.rutile.base.codec.TimeStamp;
import io.rutile.client.internal.route.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Transactional keys that expire, on any API version.
 *
 * <pre>{@code
 * Expiring expiring = new Expiring(Subspace.of("expiry"));
 * db.update(txn -> expiring.put(txn, key, value, Duration.ofMinutes(30)));
 * Optional<Bytes> live = expiring.get(db.snapshot(), key);
 * expiring.sweep(db); // now and then
 * }</pre>
 *
 * <p><b>Time</b> is that of the snapshot's timestamp, or of the transaction's start, and never a
 * client's clock. A key is absent from its deadline on, whether or not it has been swept. So a
 * transaction that began before the deadline can still renew the key after it. If another one has
 * replaced or swept the key meanwhile, only one of the two takes effect.
 *
 * <p><b>Storage.</b> The value is stored under its own key, as the {@link Tuple} {@code ("expires",
 * deadline, value)} with the deadline in milliseconds since the epoch. That is what plain reads,
 * watches and exports see. An index holds one key {@code (deadline, key)} for each, so that a sweep
 * reads only what is due. Always use the same index for a key, and export or import the two
 * together. Do not sweep during such an import, or expired keys can outlive their index entries.
 * Set a {@code gc.retention}, or sweeps slow down as deleted index entries pile up.
 *
 * <p>Writes read the key first, so they block. Immutable and thread-safe.
 */
public final class Expiring {
  private static final String TAG = "expires";
  private static final int MAX_SWEEP_KEYS = 128;
  private static final int MAX_SWEEP_BYTES = 1 << 20;

  private record ExpiringValue(long deadlineMillis, Bytes value) {
    /** Returns empty for a value that this class did not write. */
    static Optional<ExpiringValue> parse(Bytes stored) {
      try {
        Tuple tuple = Tuple.unpack(stored);
        return tuple.size() == 3
                && TAG.equals(tuple.get(0))
                && tuple.get(1) instanceof Long deadline
                && tuple.get(2) instanceof Bytes value
            ? Optional.of(new ExpiringValue(deadline, value))
            : Optional.empty();
      } catch (IllegalArgumentException e) {
        return Optional.empty();
      }
    }
  }

  private final Subspace index;

  /**
   * Creates a view of the keys that expire through one index.
   *
   * @param index a subspace that is used for nothing else
   */
  public Expiring(Subspace index) {
    this.index = requireNonNull(index, "index");
  }

  /** Sets the value of a key, to expire {@code ttl} after the transaction's start. */
  public void put(Transaction txn, Bytes key, Bytes value, Duration ttl) {
    ExpiringValue stored = new ExpiringValue(deadline(txn, ttl), requireNonNull(value, "value"));
    deleteIndexEntry(txn, key);
    write(txn, key, stored);
  }

  /**
   * Keeps a key for at least {@code ttl} after the transaction's start. This writes the key, so the
   * transaction cannot commit after another has replaced or deleted it.
   *
   * @return false, without a write, if the key is absent or has expired
   */
  public boolean renew(Transaction txn, Bytes key, Duration ttl) {
    long deadline = deadline(txn, ttl);
    Optional<ExpiringValue> live = read(txn, key);
    live.ifPresent(old -> {
      txn.delete(index.key(old.deadlineMillis(), key));
      write(txn, key, new ExpiringValue(Math.max(deadline, old.deadlineMillis()), old.value()));
    });
    return live.isPresent();
  }

  /** Deletes a key if it exists. */
  public void delete(Transaction txn, Bytes key) {
    deleteIndexEntry(txn, key);
    txn.delete(key);
  }

  private void deleteIndexEntry(Transaction txn, Bytes key) {
    txn.get(key)
        .flatMap(ExpiringValue::parse)
        .ifPresent(old -> txn.delete(index.key(old.deadlineMillis(), key)));
  }

  /** Writes the value, and an index entry with its size so that a sweep can bound its batches. */
  private void write(Transaction txn, Bytes key, ExpiringValue stored) {
    Bytes packed = Tuple.of(TAG, stored.deadlineMillis(), stored.value()).pack();
    txn.put(key, packed);
    txn.put(index.key(stored.deadlineMillis(), key), Tuple.of(packed.size()).pack());
  }

  /**
   * Returns the value of a key, or nothing if it is absent or has expired.
   *
   * @param reader a transaction or a snapshot
   * @throws IllegalStateException if the key was not written through this class
   */
  public Optional<Bytes> get(KeyReader reader, Bytes key) {
    return read(reader, key).map(ExpiringValue::value);
  }

  /** Like {@link #get}, but returns when the key expires, by the cluster's clock. */
  public Optional<Instant> expiresAt(KeyReader reader, Bytes key) {
    return read(reader, key).map(stored -> Instant.ofEpochMilli(stored.deadlineMillis()));
  }

  /** Returns a scan of the keys that have not expired, in a range that has only expiring keys. */
  public Scan scan(KeyReader reader, Range range) {
    long nowMillis = nowMillis(reader);
    return reader
        .scan(range)
        .mapped(entry ->
            parseIfLive(Bytes.wrap(entry.key()), Bytes.wrap(entry.value()), nowMillis)
                .map(stored -> new Entry(entry.key(), stored.value().array())));
  }

  private static Optional<ExpiringValue> read(KeyReader reader, Bytes key) {
    long nowMillis = nowMillis(reader);
    return reader.get(key).flatMap(stored -> parseIfLive(key, stored, nowMillis));
  }

  private static Optional<ExpiringValue> parseIfLive(Bytes key, Bytes value, long nowMillis) {
    ExpiringValue stored =
        ExpiringValue.parse(value)
            .orElseThrow(() ->
                new IllegalStateException(
                    "key \"" + key + "\" has no deadline: it was not written by Expiring.put"));
    return nowMillis < stored.deadlineMillis() ? Optional.of(stored) : Optional.empty();
  }

  /**
   * Deletes the keys that had expired when it was called, in small transactions. That frees their
   * space, and watches see the deletions. Any number of threads and processes may sweep at once,
   * and a key that has been renewed or overwritten stays.
   *
   * @return how many keys this call deleted
   */
  public long sweep(Rutile db) {
    long nowMillis = TimeStamp.physicalMillis(db.timestamp());
    Range expired = index.range().before(index.key(nowMillis + 1));
    long deleted = 0;
    while (true) {
      // A new snapshot skips what other sweepers have done meanwhile.
      List<Bytes> batch = nextBatch(db.snapshot(), expired);
      if (batch.isEmpty()) {
        return deleted;
      }
      deleted += db.run(TransactionOptions.PESSIMISTIC, txn -> sweep(txn, batch));
      expired = expired.after(batch.get(batch.size() - 1));
    }
  }

  private static List<Bytes> nextBatch(Snapshot snapshot, Range expired) {
    List<Bytes> batch = new ArrayList<>();
    long bytes = 0;
    for (KeyValue entry : snapshot.scan(expired).limit(MAX_SWEEP_KEYS)) {
      batch.add(entry.key());
      bytes += Tuple.unpack(entry.value()).getLong(0);
      if (bytes >= MAX_SWEEP_BYTES) {
        break;
      }
    }
    return batch;
  }

  /**
   * Deletes the expired keys of one batch. The index only supplies candidates. Each key's latest
   * value is checked under a lock, so concurrent sweepers queue instead of conflicting, and only
   * the first one deletes the key.
   */
  private int sweep(Transaction txn, List<Bytes> indexKeys) {
    Map<Bytes, Bytes> latest =
        txn.getAll(
            indexKeys.stream().map(k -> index.unpack(k).get(1, Bytes.class)).distinct().toList());
    long nowMillis = nowMillis(txn);
    int deleted = 0;
    for (Map.Entry<Bytes, Bytes> entry : latest.entrySet()) {
      if (ExpiringValue.parse(entry.getValue())
          .filter(s -> s.deadlineMillis() <= nowMillis)
          .isPresent()) {
        delete(txn, entry.getKey());
        deleted++;
      }
    }
    indexKeys.forEach(txn::delete);
    return deleted;
  }

  private static long deadline(Transaction txn, Duration ttl) {
    Duration roundedUp = Calls.requirePositive("TTL", ttl).plusMillis(1).minusNanos(1);
    return nowMillis(txn) + roundedUp.toMillis();
  }

  private static long nowMillis(KeyReader reader) {
    if (reader instanceof Transaction txn) {
      return TimeStamp.physicalMillis(txn.startTimestamp());
    }
    if (reader instanceof Snapshot snapshot) {
      return TimeStamp.physicalMillis(snapshot.timestamp());
    }
    throw new IllegalArgumentException(
        "expiring keys are read through a Transaction or a Snapshot; for raw keys, see RawKv.withTtl");
  }
}
