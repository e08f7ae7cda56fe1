package io.rutile.client.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.RutileException;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A transaction under snapshot isolation. It reads a snapshot overlaid with its own writes, buffers
 * those writes, and commits all of them or none. It sends no heartbeats, so it must end within the
 * lock TTL of its options.
 *
 * <p>Keys and values are copied on the way in and out. After {@link #commit} or {@link #rollback},
 * writes, locks and another commit throw {@link IllegalStateException}. Owned by one thread at a
 * time.
 */
public final class Transaction {
  private static final long LIMIT_MILLIS = 20_000;

  /** How long a store may let a lock request wait for another transaction. */
  private static final long LOCK_WAIT_MILLIS = 1_000;

  private enum State {
    ACTIVE("is active"),
    COMMITTED("is already committed"),
    COMMIT_FAILED("has ended with a failed commit"),
    ROLLED_BACK("is already rolled back");

    private final String description;

    State(String description) {
      this.description = description;
    }
  }

  private final RegionRequests requests;
  private final LockResolver resolver;
  private final PdClient pd;
  private final TxnOptions options;
  private final Snapshot snapshot;
  private final WriteBuffer buffer = new WriteBuffer();

  /** Keys whose lock request failed after going unanswered: the lock may be there all the same. */
  private final Set<ByteString> maybeLocked = new LinkedHashSet<>();

  private State state = State.ACTIVE;
  private @Nullable RuntimeException commitFailure;
  private long forUpdateTs;

  Transaction(
      RegionRequests requests,
      LockResolver resolver,
      PdClient pd,
      TxnOptions options,
      long startTs) {
    this.requests = requests;
    this.resolver = resolver;
    this.pd = pd;
    this.options = options;
    this.snapshot = new Snapshot(requests, resolver, startTs);
  }

  public long startTs() {
    return snapshot.timestamp();
  }

  public Optional<byte[]> get(byte[] key) {
    Optional<ByteString> own = ownWrites().get(requestKey(key));
    return own != null ? own.map(ByteString::toByteArray) : snapshot.get(key);
  }

  /** The keys that exist with their values, own writes included, in no particular order. */
  public List<RawClient.Pair> batchGet(List<byte[]> keys) {
    List<RawClient.Pair> found = new ArrayList<>();
    List<byte[]> unwritten = new ArrayList<>();
    for (byte[] key : keys) {
      Optional<ByteString> own = ownWrites().get(requestKey(key));
      if (own == null) {
        unwritten.add(key);
      } else {
        own.ifPresent(value -> found.add(new RawClient.Pair(key.clone(), value.toByteArray())));
      }
    }
    found.addAll(snapshot.batchGet(unwritten));
    return found;
  }

  /**
   * At most {@code limit} pairs of [start, end) in key order, own writes included. An empty end is
   * unbounded.
   */
  public List<RawClient.Pair> scan(byte[] start, byte[] end, int limit) {
    if (limit <= 0 || (end.length > 0 && Bytes.compare(start, end) >= 0)) {
      return List.of();
    }
    Map<ByteString, Optional<ByteString>> own =
        end.length == 0
            ? ownWrites().tailMap(requestKey(start))
            : ownWrites().subMap(requestKey(start), requestKey(end));
    // Each delete can hide one pair of the snapshot.
    long wanted = limit + own.values().stream().filter(Optional::isEmpty).count();
    Map<byte[], byte[]> merged = new TreeMap<>(Bytes.ORDER);
    snapshot
        .scan(start, end, (int) Math.min(wanted, Integer.MAX_VALUE))
        .forEach(pair -> merged.put(pair.key(), pair.value()));
    own.forEach((key, value) ->
        value.ifPresentOrElse(
            written -> merged.put(userKey(key), written.toByteArray()),
            () -> merged.remove(userKey(key))));
    return merged.entrySet().stream()
        .limit(limit)
        .map(entry -> new RawClient.Pair(entry.getKey(), entry.getValue()))
        .toList();
  }

  /** The writes that reads see: none once the transaction has ended without success. */
  private NavigableMap<ByteString, Optional<ByteString>> ownWrites() {
    boolean discarded = state == State.ROLLED_BACK || state == State.COMMIT_FAILED;
    return discarded ? new WriteBuffer().writes() : buffer.writes();
  }

  /** The data as of the start ts, without this transaction's own writes. */
  public Snapshot snapshot() {
    return snapshot;
  }

  public void put(byte[] key, byte[] value) {
    checkActive();
    buffer.put(requestKey(key), ByteString.copyFrom(value));
  }

  public void delete(byte[] key) {
    checkActive();
    buffer.delete(requestKey(key));
  }

  /**
   * Writes a key that must not exist yet, counting this transaction's own earlier writes. If it
   * does, the commit fails with ALREADY_EXISTS, whatever is written to the key later.
   */
  public void insert(byte[] key, byte[] value) {
    checkActive();
    buffer.insert(requestKey(key), ByteString.copyFrom(value));
  }

  /**
   * Takes a pessimistic lock on {@code key}, waiting for any transaction that holds it. Returns
   * this transaction's own write if there is one, and otherwise the latest committed value. The
   * transaction stays usable if this fails.
   *
   * @throws KvException DEADLOCK, or TIMEOUT if the lock cannot be acquired
   */
  public Optional<byte[]> getForUpdate(byte[] key) {
    checkActive();
    ByteString target = requestKey(key);
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    Optional<ByteString> committed;
    try {
      committed = lock(target, backoff);
    } catch (RutileException e) {
      if (backoff.undetermined()) {
        maybeLocked.add(target);
      }
      throw e;
    }
    buffer.onLocked(target, committed.isPresent());
    return buffer.writes().getOrDefault(target, committed).map(ByteString::toByteArray);
  }

  private Optional<ByteString> lock(ByteString key, Backoff backoff) {
    while (true) {
      forUpdateTs = LockResolver.maxUnsigned(forUpdateTs, PdClient.await(pd.tso()));
      PessimisticLockResponse response =
          requests
              .send(key.toByteArray(), Rpc.PESSIMISTIC_LOCK, c -> lockRequest(c, key), backoff)
              .value();
      if (response.getErrorsCount() == 0) {
        return response.getNotFounds(0) ? Optional.empty() : Optional.of(response.getValues(0));
      }
      KeyError error = response.getErrors(0);
      if (error.hasConflict()) {
        // Another transaction committed meanwhile: lock its version, with a newer for_update_ts.
        forUpdateTs =
            LockResolver.maxUnsigned(forUpdateTs, error.getConflict().getConflictCommitTs());
      } else {
        resolver.clear(List.of(error), 0, new ArrayList<>(), backoff);
      }
    }
  }

  private PessimisticLockRequest lockRequest(Context context, ByteString key) {
    return PessimisticLockRequest.newBuilder()
        .setContext(context)
        .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(key))
        .setPrimaryLock(primaryOr(key))
        .setStartVersion(startTs())
        .setForUpdateTs(forUpdateTs)
        .setLockTtl(options.lockTtlMillis())
        .setIsFirstLock(buffer.lockedKeys().isEmpty())
        .setWaitTimeout(LOCK_WAIT_MILLIS)
        .setReturnValues(true)
        .setMinCommitTs(forUpdateTs + 1)
        .build();
  }

  /** The primary is the first key that was locked successfully. */
  private ByteString primaryOr(ByteString candidate) {
    return buffer.lockedKeys().isEmpty() ? candidate : buffer.lockedKeys().getFirst();
  }

  /**
   * Commits. The transaction ends whether or not this succeeds, and a failed commit releases its
   * locks itself.
   *
   * @return the commit ts; 0 if there was nothing to write
   * @throws KvException UNDETERMINED if the transaction may or may not have committed; after any
   *     other failure, such as CONFLICT or ALREADY_EXISTS, none of its writes is visible
   */
  public long commit() {
    checkActive();
    state = State.COMMIT_FAILED;
    try {
      prepare();
      long commitTs = commit(buffer.mutations());
      state = State.COMMITTED;
      return commitTs;
    } catch (RuntimeException e) {
      commitFailure = e;
      throw e;
    }
  }

  private void prepare() {
    try {
      buffer.checkInserts(key -> snapshot.get(userKey(key)).isPresent());
      maybeLocked.removeAll(buffer.lockedKeys());
      release(List.copyOf(maybeLocked), LIMIT_MILLIS);
    } catch (RutileException e) {
      RutileException reported = Committer.notCommitted(e);
      try {
        release(allLockedKeys(), Committer.CLEANUP_LIMIT_MILLIS);
      } catch (RutileException cleanup) {
        reported.addSuppressed(cleanup);
      }
      throw reported;
    }
  }

  private long commit(List<Mutation> mutations) {
    if (mutations.isEmpty()) {
      return 0;
    }
    Set<ByteString> locked = buffer.lockedKeys();
    Committer.HeldLocks held = new Committer.HeldLocks(locked, locked.isEmpty() ? 0 : forUpdateTs);
    ByteString primary = primaryOr(mutations.getFirst().getKey());
    return new Committer(requests, resolver, pd, options, startTs(), primary, held)
        .commit(mutations);
  }

  /**
   * Discards the writes and releases the pessimistic locks. Does nothing after a failed commit or
   * an earlier rollback, so it is safe in a {@code catch} block; it does not undo an UNDETERMINED
   * commit.
   *
   * @throws IllegalStateException if the transaction has committed
   */
  public void rollback() {
    if (state == State.COMMIT_FAILED || state == State.ROLLED_BACK) {
      return;
    }
    checkActive();
    state = State.ROLLED_BACK;
    release(allLockedKeys(), LIMIT_MILLIS);
  }

  private List<ByteString> allLockedKeys() {
    Set<ByteString> keys = new LinkedHashSet<>(buffer.lockedKeys());
    keys.addAll(maybeLocked);
    return List.copyOf(keys);
  }

  private void release(List<ByteString> keys, long limitMillis) {
    resolver.releasePessimistic(keys, startTs(), forUpdateTs, requests.backoff(limitMillis));
  }

  /** A copy of the buffered writes; an empty value is a delete. */
  public Map<byte[], Optional<byte[]>> writes() {
    Map<byte[], Optional<byte[]>> writes = new TreeMap<>(Bytes.ORDER);
    buffer
        .writes()
        .forEach((key, value) -> writes.put(userKey(key), value.map(ByteString::toByteArray)));
    return writes;
  }

  private void checkActive() {
    if (state != State.ACTIVE) {
      throw new IllegalStateException(
          "transaction " + Long.toUnsignedString(startTs()) + " " + state.description,
          commitFailure);
    }
  }

  private ByteString requestKey(byte[] key) {
    return UnsafeByteOperations.unsafeWrap(requests.mode().toRequest(key));
  }

  private byte[] userKey(ByteString requestKey) {
    return requests.mode().fromResponse(requestKey.toByteArray());
  }
}
