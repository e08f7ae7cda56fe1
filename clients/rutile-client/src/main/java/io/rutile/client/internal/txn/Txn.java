package io.rutile.client.internal.txn;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.ScanSpec;
import io.rutile.proto.kvrpcpb.Mutation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A transaction. It reads a snapshot overlaid with its own writes, buffers those writes, and
 * commits all of them or none.
 *
 * <p>A written key is protected in one of two ways: by a pessimistic lock held since the key was
 * read, or by the prewrite's check that the key has not changed since the start ts. A lock replaces
 * that check only if the write cannot depend on an older value. So the check still applies to a key
 * that was also read from the snapshot, and to a key that was written before it was locked. Adding
 * a lock therefore never hides a conflict. A pessimistic transaction that has not scanned has not
 * read from its snapshot at all, so it locks its blind writes just before it commits and needs no
 * check.
 *
 * <p>An increment is buffered as a delta, and its key is locked just before the commit. A read of
 * that key adds the delta to the stored value, and otherwise behaves like any other read.
 *
 * <p>A serializable transaction also validates the snapshot reads of keys that it does not write,
 * so that everything it has read is still current at its commit ts.
 *
 * <p>Thread-safe. The state, the write buffer and the recorded reads are guarded by {@code this}.
 * Once the transaction has left {@code ACTIVE}, only its commit changes the write buffer and the
 * recorded reads.
 */
public final class Txn {
  private enum State {
    ACTIVE("is active"),
    COMMITTING("is being committed"),
    COMMITTED("is already committed"),
    COMMIT_FAILED("has ended with a failed commit"),
    ROLLED_BACK("is already rolled back");

    private final String description;

    State(String description) {
      this.description = description;
    }
  }

  private final TxnContext txn;
  private final SnapshotReader snapshot;
  private final Heartbeat heartbeat;
  private final PessimisticLocks locks;
  private final SnapshotReads reads = new SnapshotReads();

  /** Null under snapshot isolation. */
  private final @Nullable ReadSet readSet;

  /** Request keys that were written before they were locked. Used by enqueued operations only. */
  private final Set<ByteString> writtenBeforeLock = new HashSet<>();

  private WriteBuffer buffer;
  private State state = State.ACTIVE;
  private @Nullable Throwable commitFailure;

  /** Null until the commit may send its first prewrite. */
  private @Nullable Committer committer;

  private boolean interrupted;
  private volatile CompletableFuture<?> cleanup = completedFuture(null);

  Txn(TxnContext txn, SnapshotReader snapshot) {
    this.txn = txn;
    this.snapshot = snapshot;
    this.heartbeat = new Heartbeat(txn);
    this.locks = new PessimisticLocks(txn, heartbeat);
    this.readSet =
        txn.settings().serializable() ? new ReadSet(txn.settings().readSetBytes()) : null;
    this.buffer = new WriteBuffer(txn.router().keyspace());
  }

  /** Returns the data as of the start ts, without this transaction's own writes. */
  public SnapshotReader snapshot() {
    return snapshot;
  }

  public synchronized boolean isActive() {
    return state == State.ACTIVE;
  }

  public synchronized boolean isCommitted() {
    return state == State.COMMITTED;
  }

  public synchronized CompletableFuture<Optional<byte[]>> get(byte[] key) {
    Optional<byte[]> buffered = buffer.writes().get(key);
    if (buffered != null) {
      return completedFuture(buffered);
    }
    if (txn.settings().pessimistic()) {
      return getForUpdate(key);
    }
    if (isActive()) {
      onRead(key);
    }
    return withIncrement(key, snapshot.get(key));
  }

  private CompletableFuture<Optional<byte[]>> withIncrement(
      byte[] key, CompletableFuture<Optional<byte[]>> stored) {
    Long delta = buffer.increments().get(key);
    return delta == null
        ? stored
        : stored.thenApply(value -> Optional.of(Counters.plus(key, value, delta)));
  }

  private void onRead(byte[] key) {
    reads.add(key);
    if (readSet != null) {
      readSet.add(key);
    }
  }

  private synchronized void onScanned(KeyRange range) {
    if (readSet != null && isActive()) {
      readSet.add(range);
    }
  }

  /** Returns the keys that exist, in no particular order. */
  public synchronized CompletableFuture<List<Entry>> getAll(Collection<byte[]> keys) {
    List<Entry> found = new ArrayList<>();
    List<byte[]> unwritten = new ArrayList<>();
    Map<byte[], Long> increments = new TreeMap<>(Bytes.ORDER);
    for (byte[] key : keys) {
      Optional<byte[]> buffered = buffer.writes().get(key);
      if (buffered == null) {
        unwritten.add(key);
        Long delta = buffer.increments().get(key);
        if (delta != null) {
          increments.put(key, delta);
        }
      } else {
        buffered.ifPresent(value -> found.add(new Entry(key, value)));
      }
    }
    if (isActive() && !txn.settings().pessimistic()) {
      unwritten.forEach(this::onRead);
    }
    return (txn.settings().pessimistic() ? lock(unwritten, false) : snapshot.getAll(unwritten))
        .thenApply(stored -> {
          found.addAll(increments.isEmpty() ? stored : Counters.plus(stored, increments));
          return found;
        });
  }

  /** Locks a key, and yields this transaction's own write or else the latest committed value. */
  public synchronized CompletableFuture<Optional<byte[]>> getForUpdate(byte[] key) {
    Optional<byte[]> buffered = buffer.writes().get(key);
    return withIncrement(
        key,
        lock(List.of(key), buffered != null)
            .thenApply(latest ->
                buffered != null ? buffered : latest.stream().findFirst().map(Entry::value)));
  }

  private CompletableFuture<List<Entry>> lock(List<byte[]> keys, boolean written) {
    checkActive();
    List<ByteString> requestKeys = keys.stream().map(buffer::requestKey).toList();
    return locks.enqueue(() -> {
      if (written) {
        requestKeys.stream()
            .filter(key -> !locks.held().containsKey(key))
            .forEach(writtenBeforeLock::add);
      }
      return locks.acquire(requestKeys).thenApply(done -> lockedValues(keys, requestKeys));
    });
  }

  private List<Entry> lockedValues(List<byte[]> keys, List<ByteString> requestKeys) {
    List<Entry> found = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      Optional<ByteString> value = requireNonNull(locks.held().get(requestKeys.get(i)));
      if (value.isPresent()) {
        found.add(new Entry(keys.get(i), value.get().toByteArray()));
      }
    }
    return found;
  }

  public synchronized Cursor scan(ScanSpec spec) {
    if (isActive()) {
      reads.add(spec);
    }
    Cursor cursor = OverlayCursor.of(snapshot, buffer, spec);
    return readSet == null ? cursor : new TrackedCursor(cursor, spec, this::onScanned);
  }

  public synchronized void put(byte[] key, byte[] value) {
    checkActive();
    buffer.put(key, value);
  }

  public synchronized void delete(byte[] key) {
    checkActive();
    buffer.delete(key);
  }

  /** Writes a key that must not exist yet; if it does, the commit fails with ALREADY_EXISTS. */
  public synchronized void insert(byte[] key, byte[] value) {
    checkActive();
    buffer.insert(key, value);
  }

  /** Adds to a counter, which is read and locked at the commit. */
  public synchronized void add(byte[] key, long delta) {
    checkActive();
    buffer.add(key, delta);
  }

  /** Returns a copy of the buffered writes; an empty value is a delete. */
  public synchronized Map<byte[], Optional<byte[]>> writes() {
    return new TreeMap<>(buffer.writes());
  }

  /**
   * Commits, and so ends the transaction whatever the result. After any failure but UNDETERMINED,
   * none of its writes is visible.
   *
   * @return the commit ts; 0 if no key was written or locked
   */
  public CompletableFuture<Long> commit() {
    return commit(Committer::commit);
  }

  /**
   * Like {@link #commit()}, but if the result is undetermined, spends up to {@code timeout} on
   * finding out whether the transaction committed.
   */
  public CompletableFuture<Long> commitAndSettle(Duration timeout) {
    return commit(prepared -> prepared.commitAndSettle(timeout));
  }

  private synchronized CompletableFuture<Long> commit(
      Function<Committer, CompletableFuture<Long>> protocol) {
    checkActive();
    state = State.COMMITTING;
    WriteBuffer writes = buffer;
    boolean lockBlindWrites = txn.settings().pessimistic() && reads.isEmpty();
    return locks
        .enqueue(() ->
            prepare(writes, lockBlindWrites)
                .thenCompose(prepared -> prepared.map(protocol).orElse(completedFuture(0L))))
        .whenComplete((commitTs, failure) -> onCommitFinished(failure));
  }

  /** Returns whether the writes have taken effect, or still may without a further call. */
  public synchronized boolean mayHaveCommitted() {
    return switch (state) {
      case ACTIVE, ROLLED_BACK -> false;
      case COMMITTING -> true;
      case COMMITTED -> committer != null;
      case COMMIT_FAILED ->
          RequestException.hasKind(requireNonNull(commitFailure), Kind.UNDETERMINED);
    };
  }

  /** Returns whether an undetermined commit was later found not to have happened. */
  public synchronized boolean isResolvedAsAborted() {
    return committer != null && committer.isResolvedAsAborted();
  }

  /**
   * Returns the exception for a caller that was interrupted while waiting for the commit. There is
   * no commit token until a primary key is chosen, so a commit that has not reached that point is
   * cancelled instead.
   */
  public synchronized RequestException onInterrupted(RequestException interrupt) {
    interrupted = true;
    return committer == null ? interrupt : committer.token().undetermined(interrupt);
  }

  /** Runs every step before the prewrite. Yields empty if there is nothing to commit. */
  private CompletableFuture<Optional<Committer>> prepare(
      WriteBuffer writes, boolean lockBlindWrites) {
    List<byte[]> toLock = new ArrayList<>(writes.increments().keySet());
    if (lockBlindWrites) {
      toLock.addAll(writes.writes().keySet());
    }
    CompletableFuture<Void> locked =
        toLock.isEmpty()
            ? completedFuture(null)
            : locks.acquire(toLock.stream().map(writes::requestKey).toList());
    return locked
        .thenRun(() -> applyIncrements(writes))
        .thenCompose(done -> checkInserts(writes))
        .thenCompose(done -> checkSafePoint(writes))
        .thenCompose(done -> locks.releaseUnconfirmed())
        .thenApply(done -> newCommitter(writes, lockBlindWrites))
        .whenComplete((prepared, failure) -> {
          if (failure != null) {
            cleanUp(locks.releaseAll(Committer.cleanupBackoff(txn)));
          }
        });
  }

  private synchronized void applyIncrements(WriteBuffer writes) {
    writes.applyIncrements(locks.held());
  }

  /**
   * Returns the reads to validate. There are none if the transaction neither writes nor locks,
   * because it is then serialized at its start ts.
   */
  private ReadSet.ReadsToValidate readsToValidate(WriteBuffer writes) {
    return readSet == null || (writes.writes().isEmpty() && locks.held().isEmpty())
        ? ReadSet.ReadsToValidate.NONE
        : readSet.excludingWritten(writes.writes().keySet());
  }

  private CompletableFuture<Void> checkInserts(WriteBuffer writes) {
    List<byte[]> unchecked = writes.checkInserts(locks.held());
    if (unchecked.isEmpty()) {
      return completedFuture(null);
    }
    return snapshot
        .getAll(unchecked)
        .thenAccept(existing -> {
          if (!existing.isEmpty()) {
            throw writes.alreadyExists(existing.get(0).key());
          }
        });
  }

  /**
   * Checks the start ts against the safe point, below which the versions that a prewrite would
   * conflict with may be gone.
   */
  private CompletableFuture<?> checkSafePoint(WriteBuffer writes) {
    return writes.writes().isEmpty() ? completedFuture(null) : snapshot.checkSafePoint();
  }

  /** Returns the request keys whose lock replaces the check for versions after the start ts. */
  private Set<ByteString> protectedByLocks(WriteBuffer writes, boolean lockBlindWrites) {
    Set<ByteString> keys = new HashSet<>(locks.held().keySet());
    if (!lockBlindWrites) {
      keys.removeIf(locked -> {
        byte[] key = txn.router().keyspace().fromResponse(locked);
        return writes.writes().containsKey(key)
            && (writtenBeforeLock.contains(locked) || reads.contains(key));
      });
    }
    return keys;
  }

  private Optional<Committer> newCommitter(WriteBuffer writes, boolean lockBlindWrites) {
    ReadSet.ReadsToValidate toValidate = readsToValidate(writes);
    List<Mutation> mutations = writes.mutations(locks.held().keySet());
    if (mutations.isEmpty()) {
      return Optional.empty();
    }
    ByteString primary = Objects.requireNonNullElse(locks.primary(), mutations.get(0).getKey());
    Prewriter prewriter =
        new Prewriter(
            txn,
            mutations,
            primary,
            locks,
            protectedByLocks(writes, lockBlindWrites),
            !toValidate.isEmpty());
    Committer prepared =
        new Committer(
            txn, prewriter, snapshot, commitTs -> validate(toValidate, commitTs), this::cleanUp);
    synchronized (this) {
      if (interrupted) {
        throw new RequestException(Kind.INTERRUPTED, "interrupted before the prewrite");
      }
      committer = prepared;
    }
    heartbeat.start(primary, txn.nowNanos());
    return Optional.of(prepared);
  }

  /**
   * Validates the reads. The safe point is checked last, because GC can remove the versions that
   * validation looks for.
   */
  private CompletableFuture<?> validate(ReadSet.ReadsToValidate toValidate, long commitTs) {
    return toValidate.isEmpty()
        ? completedFuture(null)
        : new ReadValidator(txn, commitTs)
            .validate(toValidate)
            .thenCompose(unused -> snapshot.checkSafePoint());
  }

  private synchronized void onCommitFinished(@Nullable Throwable failure) {
    heartbeat.stop();
    if (failure == null) {
      state = State.COMMITTED;
    } else {
      commitFailure = Futures.unwrap(failure);
      discard(State.COMMIT_FAILED);
    }
  }

  /** Discards the writes and releases the locks in the background, if the transaction is active. */
  public synchronized void rollback() {
    if (state == State.ACTIVE) {
      discard(State.ROLLED_BACK);
      heartbeat.stop();
      cleanUp(locks.enqueue(() -> locks.releaseAll(txn.backoff())));
    }
  }

  private void discard(State finalState) {
    state = finalState;
    buffer = new WriteBuffer(txn.router().keyspace());
  }

  private void cleanUp(CompletableFuture<?> work) {
    cleanup = work;
    txn.cluster().runInBackground(work);
  }

  /**
   * Returns the background removal of the locks after a commit or rollback. If it fails, other
   * transactions resolve the locks.
   */
  public CompletableFuture<?> cleanup() {
    return cleanup;
  }

  /**
   * @throws IllegalStateException if the transaction has ended
   */
  public synchronized void checkActive() {
    if (state != State.ACTIVE) {
      throw new IllegalStateException(
          "transaction " + txn.startTs() + " " + state.description, commitFailure);
    }
  }
}
