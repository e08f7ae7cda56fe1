package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Splits an operation on many keys into batches by region and size, and sends them in parallel. A
 * batch that has to be retried is split again, because its region may have changed. Immutable.
 *
 * @param keyFunction returns an item's request key
 * @param sizeFunction returns an item's size in a request
 * @param parallelism the maximum number of batches in flight
 * @param limitBatchSize whether the keys of one region may be split into several batches
 */
public record Fanout<T>(
    Router router,
    Function<T, byte[]> keyFunction,
    ToIntFunction<T> sizeFunction,
    int parallelism,
    boolean limitBatchSize) {
  /** Far below the limit of a Raft entry, 8 MiB by default. */
  private static final int MAX_BATCH_BYTES = 512 << 10;

  private static final int MAX_BATCH_ITEMS = 1024;
  private static final int DEFAULT_PARALLELISM = 16;

  /** One attempt at one batch. */
  @FunctionalInterface
  public interface Step<T> {
    /**
     * Sends the batch. Completes with true on success, or with false if the batch must be sent
     * again. The step is responsible for any backoff.
     */
    CompletableFuture<Boolean> send(Route route, List<T> batch, Backoff backoff);
  }

  private record Batch<T>(Route route, List<T> items) {}

  public static <T> Fanout<T> of(
      Router router, Function<T, byte[]> keyFunction, ToIntFunction<T> sizeFunction) {
    return new Fanout<>(router, keyFunction, sizeFunction, DEFAULT_PARALLELISM, true);
  }

  public static Fanout<ByteString> ofKeys(Router router) {
    return of(router, ByteString::toByteArray, ByteString::size);
  }

  /** Returns a copy that sends one batch at a time, in key order. */
  public Fanout<T> sequential() {
    return new Fanout<>(router, keyFunction, sizeFunction, 1, limitBatchSize);
  }

  /**
   * Returns a copy that sends one batch per region, however large, so that a write is atomic within
   * a region.
   */
  public Fanout<T> wholeRegions() {
    return new Fanout<>(router, keyFunction, sizeFunction, parallelism, false);
  }

  /**
   * Like {@link #run}, for an RPC that is retried only after region errors and transport failures.
   * Passes each batch and its response to {@code handler}, which may throw.
   */
  public <Q extends MessageLite, R> CompletableFuture<Void> send(
      List<T> items,
      Rpc<Q, R> rpc,
      BiFunction<Context, List<T>, Q> request,
      BiConsumer<List<T>, R> handler,
      Backoff backoff) {
    Step<T> step =
        (route, batch, batchBackoff) ->
            router
                .attempt(route, rpc, context -> request.apply(context, batch), batchBackoff)
                .thenApply(response -> {
                  response.ifPresent(value -> handler.accept(batch, value));
                  return response.isPresent();
                });
    return run(items, backoff, step);
  }

  /**
   * Runs {@code step} until it has succeeded for every item. After a failure no further batch is
   * started, and the result waits for those in flight.
   *
   * @param items the items, which should be in key order; otherwise batches will be small
   * @param backoff the backoff; if there are several batches, each gets a fork of it
   */
  public CompletableFuture<Void> run(List<T> items, Backoff backoff, Step<T> step) {
    return split(items, new ArrayList<>(), backoff)
        .thenCompose(batches ->
            batches.size() == 1
                ? sendUntilDone(batches.get(0), backoff, step)
                : runAll(
                    batches, parallelism, batch -> sendUntilDone(batch, backoff.fork(), step)));
  }

  private CompletableFuture<Void> sendUntilDone(Batch<T> batch, Backoff backoff, Step<T> step) {
    return step.send(batch.route(), batch.items(), backoff)
        .thenCompose(done ->
            done
                ? completedFuture(null)
                : split(batch.items(), new ArrayList<>(), backoff)
                    .thenCompose(subBatches ->
                        runAll(subBatches, 1, subBatch -> sendUntilDone(subBatch, backoff, step))));
  }

  private CompletableFuture<List<Batch<T>>> split(
      List<T> items, List<Batch<T>> batches, Backoff backoff) {
    for (int from = 0; from < items.size(); ) {
      byte[] key = keyFunction.apply(items.get(from));
      Route cached = router.regions().cached(key);
      if (cached == null) {
        int first = from;
        return router
            .regions()
            .locate(key, backoff)
            .thenCompose(route -> {
              int next = addBatch(items, first, route, batches);
              return split(items.subList(next, items.size()), batches, backoff);
            });
      }
      from = addBatch(items, from, cached, batches);
    }
    return completedFuture(batches);
  }

  /** Adds the batch that starts at {@code from}, and returns the index after it. */
  private int addBatch(List<T> items, int from, Route route, List<Batch<T>> batches) {
    long bytes = sizeFunction.applyAsInt(items.get(from));
    int to = from + 1;
    for (; to < items.size(); to++) {
      bytes += sizeFunction.applyAsInt(items.get(to));
      boolean full = limitBatchSize && (bytes > MAX_BATCH_BYTES || to - from == MAX_BATCH_ITEMS);
      if (full || !route.contains(keyFunction.apply(items.get(to)))) {
        break;
      }
    }
    batches.add(new Batch<>(route, items.subList(from, to)));
    return to;
  }

  /** Sends at most {@code workers} batches at a time, and starts none after a failure. */
  public static <B> CompletableFuture<Void> runAll(
      List<B> batches, int workers, Function<B, CompletableFuture<Void>> send) {
    Queue<B> waiting = new ConcurrentLinkedQueue<>(batches);
    Supplier<CompletableFuture<Boolean>> sendNext =
        () -> {
          B batch = waiting.poll();
          return batch == null ? completedFuture(true) : send.apply(batch).thenApply(ok -> false);
        };
    CompletableFuture<?>[] running = new CompletableFuture<?>[Math.min(workers, batches.size())];
    for (int i = 0; i < running.length; i++) {
      // A worker ends when the queue is empty or a batch fails. Clearing the queue stops the other
      // workers after a failure.
      running[i] = Futures.repeat(sendNext).whenComplete((done, failure) -> waiting.clear());
    }
    return CompletableFuture.allOf(running);
  }
}
