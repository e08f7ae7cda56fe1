package io.rutile.verify.cluster;

import io.rutile.base.clock.Timers;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.store.testing.SimCluster;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Calls to the stores of a {@link MovementCluster}, over the network that also carries Raft: they
 * take time, are lost on a cut link, wait at a paused store and fail when it crashes. A call that
 * fails may still take effect.
 */
final class SimRpc {
  /** The sender ID of a caller that is not a store. */
  static final long CLIENT = 0;

  /** Thrown when a call gets no response. */
  static final class Unavailable extends RutileException {
    Unavailable(String target) {
      super("KV:Unknown", ErrorCategory.RETRY_LATER, target + " is unavailable");
    }
  }

  /** A response, or the exception that the handler threw. */
  private record Reply<R>(@Nullable R response, @Nullable RutileException failure) {}

  private static final long RESET_NANOS = 10 * SimWorld.MILLI;

  private final SimCluster cluster;
  private final IntFunction<MovementStore> stores;

  SimRpc(SimCluster cluster, IntFunction<MovementStore> stores) {
    this.cluster = cluster;
    this.stores = stores;
  }

  /**
   * Runs a handler, which may block, on a fiber of a store, and blocks the calling fiber meanwhile.
   *
   * @throws RutileException what the handler threw, or {@link Unavailable}
   */
  <R> R call(long from, long to, long timeoutNanos, Function<MovementStore, R> handler) {
    int index = cluster.indexOf(to);
    int incarnation = cluster.startCount(index);
    CompletableFuture<Reply<R>> reply = new CompletableFuture<>();
    deliver(
        from,
        to,
        store ->
            store
                .fibers()
                .execute(() -> {
                  Reply<R> handled = handle(store, handler);
                  cluster.network().schedule(to, from, () -> reply.complete(handled), () -> {});
                }));
    Fiber self = Fiber.current();
    self.awaitAtMost(
        () -> reply.isDone() || !cluster.isUp(index) || cluster.startCount(index) != incarnation,
        timeoutNanos);
    if (!reply.isDone()) {
      self.sleep(RESET_NANOS);
      throw new Unavailable("store " + to);
    }
    RutileException failure = reply.join().failure();
    if (failure != null) {
      throw failure;
    }
    return Objects.requireNonNull(reply.join().response());
  }

  private static <R> Reply<R> handle(MovementStore store, Function<MovementStore, R> handler) {
    try {
      return new Reply<>(handler.apply(store), null);
    } catch (RutileException e) {
      return new Reply<>(null, e);
    }
  }

  /**
   * Like {@link #call}, but cheaper because it needs no fibers. The handler must not block.
   *
   * @param timers the caller's timers, which complete the stage
   */
  <R> CompletionStage<R> send(
      long from, long to, Timers timers, long timeoutNanos, Function<MovementStore, R> handler) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    Timers.Timeout timeout =
        timers.after(
            timeoutNanos, () -> reply.completeExceptionally(new Unavailable("store " + to)));
    Consumer<R> onResponse =
        response -> {
          timeout.cancel();
          timers.after(0, () -> reply.complete(response));
        };
    deliver(
        from,
        to,
        store ->
            store
                .timers()
                .after(
                    0,
                    () -> {
                      R response = handler.apply(store);
                      cluster
                          .network()
                          .schedule(to, from, () -> onResponse.accept(response), () -> {});
                    }));
    return reply;
  }

  private void deliver(long from, long to, Consumer<MovementStore> request) {
    MovementStore incarnation = stores.apply(cluster.indexOf(to));
    // A stopped incarnation never runs again, so a request to it is lost.
    cluster.network().schedule(from, to, () -> request.accept(incarnation), () -> {});
  }
}
