package io.rutile.verify.txn;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The snapshot reads of one transaction. */
final class TxnReader {
  private static final int MAX_RETRIES = 8;

  private final TxnSim sim;
  private final Session session;
  private final LockResolver resolver;
  private final long startTs;

  /** Transactions that cannot commit at or below {@link #startTs}, whose locks are bypassed. */
  private final List<Long> bypassedLocks = new ArrayList<>();

  /** Transactions that committed at or below {@link #startTs}, whose locks are read through. */
  private final List<Long> committedLocks = new ArrayList<>();

  TxnReader(TxnSim sim, Session session, long startTs) {
    this.sim = sim;
    this.session = session;
    this.resolver = new LockResolver(sim, session);
    this.startTs = startTs;
  }

  static Optional<String> value(GetResponse response) {
    return response.getNotFound()
        ? Optional.empty()
        : Optional.of(response.getValue().toStringUtf8());
  }

  CompletableFuture<Void> read() {
    List<String> keys =
        IntStream.range(0, sim.options.keys())
            .filter(i -> sim.random.nextBoolean())
            .mapToObj(sim::key)
            .toList();
    return switch (sim.random.nextInt(4)) {
      case 0 -> Session.sequentially(sim.regions(), region -> scan(region, MAX_RETRIES));
      case 1 ->
          session.forAll(
              sim.byRegion(keys.stream().map(ByteString::copyFromUtf8).toList()),
              group -> batchGet(group, MAX_RETRIES));
      default -> session.forAll(keys, key -> get(key, MAX_RETRIES));
    };
  }

  private Context context() {
    return Context.newBuilder()
        .addAllResolvedLocks(bypassedLocks)
        .addAllCommittedLocks(committedLocks)
        .build();
  }

  private CompletableFuture<Void> get(String key, int retriesLeft) {
    GetRequest request =
        GetRequest.newBuilder()
            .setContext(context())
            .setKey(ByteString.copyFromUtf8(key))
            .setVersion(startTs)
            .build();
    return session
        .<GetResponse>call(request, key, startTs)
        .thenCompose(response -> {
          if (response.hasError()) {
            return resolveAndRetry(
                response.getError(), retriesLeft, () -> get(key, retriesLeft - 1));
          }
          recordValues(Map.of(key, value(response)));
          return CompletableFuture.completedFuture(null);
        });
  }

  private CompletableFuture<Void> batchGet(List<ByteString> keys, int retriesLeft) {
    BatchGetRequest request =
        BatchGetRequest.newBuilder()
            .setContext(context())
            .addAllKeys(keys)
            .setVersion(startTs)
            .build();
    return session
        .<BatchGetResponse>call(request, keys.getFirst().toStringUtf8(), startTs)
        .thenCompose(response -> {
          KeyError error =
              response.hasError() ? response.getError() : firstError(response.getPairsList());
          if (error != null) {
            return resolveAndRetry(error, retriesLeft, () -> batchGet(keys, retriesLeft - 1));
          }
          record(keys.stream().map(ByteString::toStringUtf8).toList(), response.getPairsList());
          return CompletableFuture.completedFuture(null);
        });
  }

  private CompletableFuture<Void> scan(SimRegion region, int retriesLeft) {
    List<String> keys =
        IntStream.range(0, sim.options.keys())
            .mapToObj(sim::key)
            .filter(key -> sim.regionOf(key) == region)
            .toList();
    if (keys.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    ByteString from = ByteString.copyFromUtf8(keys.getFirst());
    ByteString to = ByteString.copyFromUtf8(keys.getLast() + "~");
    boolean reverse = sim.random.nextBoolean();
    ScanRequest request =
        ScanRequest.newBuilder()
            .setContext(context())
            .setStartKey(reverse ? to : from)
            .setEndKey(reverse ? from : to)
            .setReverse(reverse)
            .setLimit(100)
            .setVersion(startTs)
            .build();
    return session
        .<ScanResponse>call(request, region, startTs)
        .thenCompose(response -> {
          KeyError error =
              response.hasError() ? response.getError() : firstError(response.getPairsList());
          if (error != null) {
            return resolveAndRetry(error, retriesLeft, () -> scan(region, retriesLeft - 1));
          }
          record(keys, response.getPairsList());
          return CompletableFuture.completedFuture(null);
        });
  }

  private static @Nullable KeyError firstError(List<KvPair> pairs) {
    for (KvPair pair : pairs) {
      if (pair.hasError()) {
        return pair.getError();
      }
    }
    return null;
  }

  private void record(List<String> keys, List<KvPair> found) {
    Map<String, Optional<String>> values = new HashMap<>();
    keys.forEach(key -> values.put(key, Optional.empty()));
    for (KvPair pair : found) {
      values.put(pair.getKey().toStringUtf8(), Optional.of(pair.getValue().toStringUtf8()));
    }
    recordValues(values);
  }

  private void recordValues(Map<String, Optional<String>> values) {
    sim.history.read(startTs, values);
    values.forEach((key, value) ->
        sim.tracer.onRead(sim.regionOf(key), key, startTs, value.map(TxnRun::writer).orElse(0L)));
  }

  private CompletableFuture<Void> resolveAndRetry(
      KeyError error, int retriesLeft, Supplier<CompletableFuture<Void>> retry) {
    if (!error.hasLocked()) {
      sim.history.violation("read failed: " + error);
    }
    if (retriesLeft == 0 || !error.hasLocked()) {
      return CompletableFuture.failedFuture(new TxnAbandoned("locked"));
    }
    return resolver
        .resolve(error.getLocked(), startTs, sim.oracle.next())
        .thenCompose(outcome -> {
          long lock = error.getLocked().getLockVersion();
          return switch (outcome) {
            case LockResolver.TxnStatus.Alive _ -> session.pause();
            case LockResolver.TxnStatus.Bypassable _ -> addLock(bypassedLocks, lock);
            case LockResolver.TxnStatus.RolledBack _ -> maybeAddLock(bypassedLocks, lock);
            case LockResolver.TxnStatus.Committed(long commitTs) ->
                maybeAddLock(commitTs <= startTs ? committedLocks : bypassedLocks, lock);
          };
        })
        .thenCompose(done -> retry.get());
  }

  /**
   * Remembers the lock only sometimes, because the read must return the same result whether or not
   * the lock is already gone.
   */
  private CompletableFuture<Void> maybeAddLock(List<Long> locks, long lock) {
    return sim.random.nextBoolean()
        ? addLock(locks, lock)
        : CompletableFuture.completedFuture(null);
  }

  private static CompletableFuture<Void> addLock(List<Long> locks, long lock) {
    locks.add(lock);
    return CompletableFuture.completedFuture(null);
  }
}
