package io.rutile.client;

import static java.util.Objects.requireNonNull;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.watch.ChangeBuffer;
import io.rutile.client.internal.watch.Version;
import io.rutile.client.internal.watch.Watches;
import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The committed changes of the keys with a prefix, each exactly once, ordered by commit timestamp
 * and then by key.
 *
 * <pre>{@code
 * try (Watch watch = db.watch(Bytes.of("jobs/"))) {
 *   for (Change change : watch) {
 *     System.out.println(change);
 *   }
 * }
 * }</pre>
 *
 * <p>A watch follows splits, merges and failovers, and waits out an outage of any length. It may be
 * consumed as slowly as you like, provided that garbage collection does not overtake it; then it
 * throws {@link SnapshotTooOldException}. If rows change in a way that it cannot deliver, it throws
 * {@link MissedChangesException}. A watch that has thrown stays failed.
 *
 * <p>Any thread may use it. If several consume it, each change goes to one of them.
 */
public final class Watch implements AutoCloseable, Iterable<Change> {
  /** The most changes that one executor task delivers, so that other tasks get to run. */
  private static final int CHANGES_PER_TASK = 256;

  private final Watches watches;
  private final ChangeBuffer buffer;
  private final Keyspace keyspace;
  private final Clock clock;
  private final AtomicBoolean listening = new AtomicBoolean();

  Watch(Watches watches, ChangeBuffer buffer, Router router) {
    this.watches = watches;
    this.buffer = buffer;
    this.keyspace = router.keyspace();
    this.clock = router.cluster().clock();
  }

  /**
   * Waits for the next change.
   *
   * @throws IllegalStateException if the watch is closed, before or during the wait
   * @throws InterruptedException if the thread is interrupted; no change is lost
   */
  public Change take() throws InterruptedException {
    return next(buffer::poll, Long.MAX_VALUE).orElseThrow(Watch::closedException);
  }

  /**
   * Waits for the next change, for at most {@code timeout}, which may be zero.
   *
   * @return empty if there was none in time
   * @throws IllegalStateException if the watch is closed, before or during the wait
   * @throws InterruptedException if the thread is interrupted; no change is lost
   */
  public Optional<Change> poll(Duration timeout) throws InterruptedException {
    Optional<Change> change =
        next(buffer::poll, Math.max(0, TimeUnit.NANOSECONDS.convert(timeout)));
    if (change.isEmpty() && buffer.isClosed()) {
      throw closedException();
    }
    return change;
  }

  private static IllegalStateException closedException() {
    return new IllegalStateException("the watch is closed");
  }

  /** Returns the next change, or empty if the wait times out or the watch is closed. */
  private Optional<Change> next(Supplier<ChangeBuffer.@Nullable Delivery> source, long timeoutNanos)
      throws InterruptedException {
    long startNanos = clock.monotonicNanos();
    while (true) {
      Optional<Change> change = tryNext(source);
      long remainingNanos = timeoutNanos - (clock.monotonicNanos() - startNanos);
      if (change.isPresent() || remainingNanos <= 0 || buffer.isClosed()) {
        return change;
      }
      buffer.await(remainingNanos);
    }
  }

  private Optional<Change> tryNext(Supplier<ChangeBuffer.@Nullable Delivery> source) {
    try {
      return Optional.ofNullable(source.get()).map(this::toChange);
    } catch (RequestException e) {
      throw Calls.translate(e);
    }
  }

  private Change toChange(ChangeBuffer.Delivery delivery) {
    Version version = delivery.version();
    return new Change(
        Bytes.wrap(keyspace.fromResponse(version.key())),
        Optional.ofNullable(version.value()).map(value -> Bytes.wrap(value.toByteArray())),
        version.commitTs(),
        delivery.lastInCommit());
  }

  /**
   * Returns an iterator that waits for each change, and ends when the watch is closed. If the
   * thread is interrupted, it throws {@link RutileClientException} and leaves the interrupt status
   * set.
   */
  @Override
  public Iterator<Change> iterator() {
    return new Iterator<>() {
      private Optional<Change> peeked = Optional.empty();

      @Override
      public boolean hasNext() {
        peeked = peeked.or(Watch.this::awaitUnacknowledged);
        return peeked.isPresent();
      }

      @Override
      public Change next() {
        if (!hasNext()) {
          throw new NoSuchElementException("the watch is closed");
        }
        Change change = peeked.orElseThrow();
        peeked = Optional.empty();
        buffer.acknowledge(change.commitTimestamp());
        return change;
      }
    };
  }

  private Optional<Change> awaitUnacknowledged() {
    try {
      return next(buffer::pollUnacknowledged, Long.MAX_VALUE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RutileClientException("interrupted while waiting for a change");
    }
  }

  /**
   * Passes the changes to {@code listener}, one at a time, without tying up a thread in between.
   *
   * @param executor runs the listener. If it runs tasks on the calling thread, a listener that
   *     blocks holds up all watches of the client.
   * @return completes when the watch is closed, or fails with what the watch or the listener threw.
   *     However it completes, including by cancellation, the watch is then closed.
   * @throws IllegalStateException if the watch already has a listener
   */
  public CompletableFuture<Void> listen(Executor executor, Consumer<Change> listener) {
    requireNonNull(executor, "executor");
    requireNonNull(listener, "listener");
    if (listening.getAndSet(true)) {
      throw new IllegalStateException("the watch already has a listener");
    }
    CompletableFuture<Void> completion = new CompletableFuture<>();
    Async.whenComplete(completion, (done, failure) -> close());
    awaitChanges(executor, listener, completion);
    return completion;
  }

  private void awaitChanges(
      Executor executor, Consumer<Change> listener, CompletableFuture<Void> completion) {
    watches.whenReady(
        buffer,
        () -> {
          try {
            executor.execute(() -> deliver(executor, listener, completion));
          } catch (RuntimeException e) {
            completion.completeExceptionally(e);
          }
        });
  }

  private void deliver(
      Executor executor, Consumer<Change> listener, CompletableFuture<Void> completion) {
    try {
      for (int i = 0; i < CHANGES_PER_TASK; i++) {
        Optional<Change> change = tryNext(buffer::pollUnacknowledged);
        if (change.isEmpty()) {
          break;
        }
        listener.accept(change.get());
        buffer.acknowledge(change.get().commitTimestamp());
      }
    } catch (RuntimeException | Error e) {
      completion.completeExceptionally(e);
    }
    if (buffer.isClosed()) {
      completion.complete(null);
    } else {
      awaitChanges(executor, listener, completion);
    }
  }

  /**
   * Returns the timestamp up to which every change has been handed out. A change that goes to a
   * listener counts once the listener has returned normally. The checkpoint advances even while
   * nothing changes, and stays valid after the watch has been closed or has failed, except with
   * {@link MissedChangesException} or {@link SnapshotTooOldException}. A new watch from it misses
   * nothing; it repeats nothing if the latest change was {@link Change#lastInCommit}.
   */
  public long checkpoint() {
    return buffer.checkpoint();
  }

  /** Ends the watch and wakes its consumer. Closing the client does the same. */
  @Override
  public void close() {
    watches.close(buffer);
  }
}
