package io.rutile.client;

import io.rutile.client.internal.route.Replica;
import io.rutile.client.internal.txn.GcHold;
import io.rutile.client.internal.txn.SnapshotReader;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A read-only view of the transactional keys as of one timestamp. Its reads always agree with one
 * another and take no locks. It holds nothing on the servers and needs no closing, but reads fail
 * with {@link SnapshotTooOldException} once the GC safe point has passed it.
 *
 * <p>Immutable and thread-safe.
 */
public final class Snapshot implements KeyReader {
  private final SnapshotReader reader;
  private final Calls calls;

  Snapshot(SnapshotReader reader, Calls calls) {
    this.reader = reader;
    this.calls = calls;
  }

  /** Returns the timestamp: the snapshot has exactly the commits at or below it. */
  public long timestamp() {
    return reader.timestamp();
  }

  /**
   * Returns this snapshot with its reads spread over followers, to take load off the leaders. The
   * results are the same, because a follower first checks with its leader that it is up to date. A
   * read falls back to the leader if the follower fails.
   */
  public Snapshot withFollowerReads() {
    return new Snapshot(reader.readingFrom(Replica.FOLLOWER), calls);
  }

  /** Returns a copy of this snapshot that overrides {@link ClientOptions#withTimeout}. */
  public Snapshot withTimeout(Duration limit) {
    return new Snapshot(reader.withTimeout(Calls.requirePositive("timeout", limit)), calls);
  }

  GcHold holdGc(String serviceId, Duration ttl) {
    return Calls.await(reader.holdGc(serviceId, ttl));
  }

  @Override
  public Optional<Bytes> get(Bytes key) {
    return Calls.toValue(Calls.await(reader.get(key.array())));
  }

  @Override
  public CompletableFuture<Optional<Bytes>> getAsync(Bytes key) {
    return calls.async(reader.get(key.array()), Calls::toValue);
  }

  @Override
  public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
    return Calls.toValueMap(Calls.await(reader.getAll(Calls.toArrays(keys))));
  }

  @Override
  public CompletableFuture<Map<Bytes, Bytes>> getAllAsync(Collection<Bytes> keys) {
    return calls.async(reader.getAll(Calls.toArrays(keys)), Calls::toValueMap);
  }

  @Override
  public Scan scan(Range range) {
    return new Scan(calls, reader::scan, range);
  }
}
