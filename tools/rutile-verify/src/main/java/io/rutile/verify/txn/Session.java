package io.rutile.verify.txn;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection for one transaction. It retries unanswered requests, and may crash at any
 * request, after which none of its callbacks run.
 */
final class Session {
  private static final int ATTEMPTS = 5;

  private final TxnSim sim;
  private final int crashPerMille;
  private final Runnable onCrash;
  private final List<Long> heldTimestamps = new ArrayList<>();
  private boolean ended;

  Session(TxnSim sim, int crashPerMille, Runnable onCrash) {
    this.sim = sim;
    this.crashPerMille = crashPerMille;
    this.onCrash = onCrash;
  }

  /** Holds the GC safe point below {@code startTs} while this session lives. */
  void open(long startTs) {
    heldTimestamps.add(startTs);
    sim.openTimestamps.begin(startTs);
  }

  void close(long startTs) {
    if (heldTimestamps.remove(startTs)) {
      sim.openTimestamps.end(startTs);
    }
  }

  /** Ends the session and releases its timestamps. */
  void end() {
    ended = true;
    heldTimestamps.forEach(sim.openTimestamps::end);
    heldTimestamps.clear();
  }

  private boolean maybeCrash() {
    if (ended) {
      return true;
    }
    if (!sim.areFaultsStopped() && sim.random.nextInt(1000) < crashPerMille) {
      end();
      sim.deaths++;
      onCrash.run();
      return true;
    }
    return false;
  }

  /**
   * Sends a request to the region of {@code key}, with retries.
   *
   * @return fails with {@link TxnAbandoned} if no attempt succeeds
   */
  <R extends Message> CompletableFuture<R> call(Message request, String key, long startTs) {
    return call(request, sim.regionOf(key), startTs);
  }

  <R extends Message> CompletableFuture<R> call(Message request, SimRegion region, long startTs) {
    CompletableFuture<R> result = new CompletableFuture<>();
    attempt(request, region, startTs, 1, result);
    return result;
  }

  private <R extends Message> void attempt(
      Message request,
      SimRegion region,
      long startTs,
      int attemptNumber,
      CompletableFuture<R> result) {
    boolean alive = !maybeCrash();
    if (!alive && sim.random.nextBoolean()) {
      return;
    }
    CompletableFuture<Message> reply =
        sim.network.send(request, region, startTs, attemptNumber > 1);
    if (alive) {
      reply.whenComplete((response, failure) -> {
        if (!maybeCrash()) {
          onResponse(request, region, startTs, attemptNumber, result, response);
        }
      });
    }
  }

  @SuppressWarnings("unchecked") // The response type always matches the request type.
  private <R extends Message> void onResponse(
      Message request,
      SimRegion region,
      long startTs,
      int attemptNumber,
      CompletableFuture<R> result,
      @Nullable Message response) {
    if (response != null && !hasRegionError(response)) {
      result.complete((R) response);
    } else if (attemptNumber == ATTEMPTS && !sim.areFaultsStopped()) {
      result.completeExceptionally(new TxnAbandoned("no response"));
    } else {
      long pause = (5 + sim.random.nextInt(20)) * SimOptions.MILLI;
      sim.after(pause, () -> attempt(request, region, startTs, attemptNumber + 1, result));
    }
  }

  private static boolean hasRegionError(Message response) {
    FieldDescriptor field = response.getDescriptorForType().findFieldByName("region_error");
    return field != null && response.hasField(field);
  }

  CompletableFuture<Void> pause() {
    return sleep((1 + sim.random.nextInt(30)) * SimOptions.MILLI);
  }

  CompletableFuture<Void> sleep(long nanos) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    sim.after(
        nanos,
        () -> {
          if (!ended) {
            done.complete(null);
          }
        });
    return done;
  }

  static <T> CompletableFuture<Void> sequentially(
      List<T> items, Function<T, CompletableFuture<Void>> step) {
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (T item : items) {
      done = done.thenCompose(before -> step.apply(item));
    }
    return done;
  }

  /** Runs the steps either concurrently or sequentially, at random. */
  <T> CompletableFuture<Void> forAll(List<T> items, Function<T, CompletableFuture<Void>> step) {
    return sim.random.nextBoolean()
        ? sequentially(items, step)
        : CompletableFuture.allOf(items.stream().map(step).toArray(CompletableFuture<?>[]::new));
  }
}
