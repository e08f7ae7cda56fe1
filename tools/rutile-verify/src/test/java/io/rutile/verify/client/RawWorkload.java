package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.RawKv;
import io.rutile.client.SwapResult;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.internal.route.Futures;
import io.rutile.verify.check.LinearizabilityChecker;
import io.rutile.verify.check.Operation;
import io.rutile.verify.check.RegisterModel;
import io.rutile.verify.check.RegisterModel.Call;
import io.rutile.verify.check.RegisterModel.Response;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A RawKV workload. Atomic operations on shared keys must be linearizable. Plain writes may be
 * applied twice, so each batch gets its own keys and either only puts or only deletes them.
 * Thread-safe.
 */
final class RawWorkload {
  /** Keeps the history of each key short enough for the checker. */
  private static final int CALLS_PER_KEY = 40;

  private static final Duration TTL = Duration.ofHours(1);
  private static final long CHECKER_STEPS = 50_000_000;

  private final Queue<Operation<Call, Response>> history = new ConcurrentLinkedQueue<>();
  private final AtomicInteger calls = new AtomicInteger();
  private final boolean hasTtl;
  private final Consumer<String> events;
  private volatile Optional<String> lastSeen = Optional.empty();

  RawWorkload(boolean hasTtl, Consumer<String> events) {
    this.hasTtl = hasTtl;
    this.events = events;
  }

  LinearizabilityChecker.Result<Call, Response> check() {
    return new LinearizabilityChecker<>(new RegisterModel(), CHECKER_STEPS)
        .check(List.copyOf(history));
  }

  void runRegisterOperation(RawKv raw, Random random) {
    int id = calls.getAndIncrement();
    String key = "raw/register/" + id / CALLS_PER_KEY;
    Call call =
        switch (random.nextInt(8)) {
          case 0 -> new Call.Delete(key);
          case 1, 2 -> new Call.Put(key, "v" + id);
          case 3, 4, 5 -> new Call.CompareAndSwap(key, lastSeen, "v" + id);
          default -> new Call.Get(key);
        };
    long callNanos = System.nanoTime();
    try {
      Duration timeout = Duration.ofMillis(random.nextInt(6) == 0 ? 1 + random.nextInt(50) : 2000);
      Response answer = send(raw.atomic().withTimeout(timeout), call, random);
      history.add(new Operation<>(id, call, callNanos, answer, System.nanoTime()));
      lastSeen =
          answer.swapped() || call instanceof Call.Put ? Optional.of("v" + id) : answer.value();
      if (answer.swapped()) {
        events.accept("swap");
      }
    } catch (RuntimeException e) {
      switch (Futures.unwrap(e)) {
        case UndeterminedException _ ->
            history.add(new Operation<>(id, call, callNanos, Response.DONE, Operation.OPEN));
        case UnavailableException _ -> {}
        default -> throw e;
      }
    }
  }

  private static Response send(RawKv raw, Call call, Random random) {
    Bytes key = Bytes.of(call.key());
    return switch (call) {
      case Call.Get _ ->
          Response.read(
              (random.nextBoolean() ? raw.get(key) : raw.getAsync(key).join())
                  .map(Bytes::toString));
      case Call.Put(String _, String value) -> {
        runBlockingOrAsync(
            random, () -> raw.put(key, Bytes.of(value)), () -> raw.putAsync(key, Bytes.of(value)));
        yield Response.DONE;
      }
      case Call.Delete _ -> {
        runBlockingOrAsync(random, () -> raw.delete(key), () -> raw.deleteAsync(key));
        yield Response.DONE;
      }
      case Call.CompareAndSwap(String _, Optional<String> expected, String value) -> {
        SwapResult result =
            random.nextBoolean()
                ? raw.compareAndSwap(key, expected.map(Bytes::of), Bytes.of(value))
                : raw.compareAndSwapAsync(key, expected.map(Bytes::of), Bytes.of(value)).join();
        yield Response.swap(result.swapped(), result.previous().map(Bytes::toString));
      }
    };
  }

  void runBatchOperation(RawKv raw, Random random) {
    String prefix = "raw/batch/" + calls.getAndIncrement() + "/";
    Range range = Range.prefix(Bytes.of(prefix));
    Map<Bytes, Bytes> model = new TreeMap<>();
    random
        .ints(1 + random.nextInt(50))
        .forEach(i -> model.put(Bytes.of(prefix + i), Bytes.ofLong(i)));
    List<Bytes> keys = List.copyOf(model.keySet());
    switch (random.nextInt(hasTtl ? 4 : 3)) {
      case 0 -> runBlockingOrAsync(random, () -> raw.putAll(model), () -> raw.putAllAsync(model));
      case 1 -> {
        raw.atomic().putAll(model);
        List<Bytes> deletedKeys = keys.stream().filter(_ -> random.nextBoolean()).toList();
        runBlockingOrAsync(
            random, () -> raw.deleteAll(deletedKeys), () -> raw.deleteAllAsync(deletedKeys));
        deletedKeys.forEach(model::remove);
      }
      case 3 -> putWithTtl(raw, model, random);
      default -> {
        raw.atomic().putAll(model);
        int end = random.nextInt(keys.size());
        Range head = Range.of(range.start(), keys.get(end));
        runBlockingOrAsync(random, () -> raw.deleteRange(head), () -> raw.deleteRangeAsync(head));
        keys.subList(0, end).forEach(model::remove);
      }
    }
    assertThat(random.nextBoolean() ? raw.getAll(keys) : raw.getAllAsync(keys).join())
        .isEqualTo(model);
    assertThat(raw.scan(range).keysOnly().toListAsync().join())
        .map(KeyValue::key)
        .containsExactlyElementsOf(model.keySet());
    events.accept("raw batch");
  }

  private void putWithTtl(RawKv raw, Map<Bytes, Bytes> values, Random random) {
    raw.withTtl(TTL).putAll(values);
    Bytes key = values.keySet().iterator().next();
    Optional<Duration> remainingTtl =
        random.nextBoolean() ? raw.ttl(key) : raw.ttlAsync(key).join();
    assertThat(remainingTtl.orElseThrow()).isBetween(TTL.dividedBy(2), TTL);
    events.accept("TTL");
  }

  private static void runBlockingOrAsync(
      Random random, Runnable blocking, Supplier<CompletableFuture<Void>> async) {
    if (random.nextBoolean()) {
      blocking.run();
    } else {
      async.get().join();
    }
  }
}
