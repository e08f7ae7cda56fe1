package io.rutile.client;

import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The boundary between the public API and the internal futures. It waits for them or moves their
 * completion off the I/O threads, and translates their results and failures.
 */
record Calls(Executor executor) {
  /**
   * For the client's internal steps. They bypass the executor, because a caller that is waiting for
   * them may be occupying its thread.
   */
  static final Calls DIRECT = new Calls(Runnable::run);

  static <T> T await(CompletableFuture<T> read) {
    try {
      return Futures.await(read);
    } catch (RequestException e) {
      throw translate(e);
    }
  }

  static <T> T awaitWrite(CompletableFuture<T> write) {
    try {
      return Futures.awaitWrite(write);
    } catch (RequestException e) {
      throw translate(e);
    }
  }

  <T> CompletableFuture<T> async(CompletableFuture<T> request) {
    return async(request, Function.identity());
  }

  CompletableFuture<Void> asyncVoid(CompletableFuture<?> request) {
    return async(request.thenAccept(response -> {}));
  }

  /** {@code then} runs on the executor, so it may be the application's code. */
  <T, R> CompletableFuture<R> async(CompletableFuture<T> request, Function<T, R> then) {
    return request.handleAsync(
        (value, failure) -> {
          if (failure != null) {
            throw translate(failure);
          }
          return then.apply(value);
        },
        this::execute);
  }

  /** The request has already taken effect, so a rejected task must not replace its result. */
  private void execute(Runnable completion) {
    try {
      executor.execute(completion);
    } catch (RejectedExecutionException e) {
      ForkJoinPool.commonPool().execute(completion);
    }
  }

  static <T> void complete(CompletableFuture<T> result, T value, @Nullable Throwable failure) {
    if (failure == null) {
      result.complete(value);
    } else {
      result.completeExceptionally(Futures.unwrap(failure));
    }
  }

  /** The public exception for a failure. It is created here, so it has the caller's stack trace. */
  static RuntimeException translate(Throwable failure) {
    Throwable unwrapped = Futures.unwrap(failure);
    if (!(unwrapped instanceof RequestException e)) {
      return unwrapped instanceof RuntimeException other
          ? other
          : new CompletionException(unwrapped);
    }
    String message = withTuple(String.valueOf(e.getMessage()), e.key());
    RuntimeException translated =
        switch (e.kind()) {
          case CONFLICT, DEADLOCK -> new ConflictException(message);
          case ALREADY_EXISTS -> new KeyExistsException(message);
          case REJECTED -> new RejectedException(message);
          case PERMISSION_DENIED -> new PermissionDeniedException(message);
          case SNAPSHOT_TOO_OLD -> new SnapshotTooOldException(message);
          case MISSED_CHANGES -> new MissedChangesException(message);
          case TIMEOUT -> new UnavailableException(message);
          case UNDETERMINED -> new UndeterminedException(message, e.token());
          case INTERRUPTED -> new RutileClientException(message);
          case CLOSED -> new IllegalStateException(message);
        };
    if (translated instanceof RutileClientException typed) {
      typed.setKey(e.key());
    }
    translated.initCause(e.getCause());
    return translated;
  }

  /**
   * Adds the tuple after a quoted key that packs one. It must start with a string, because many
   * binary keys are valid tuples by accident.
   */
  private static String withTuple(String message, byte @Nullable [] key) {
    if (key == null) {
      return message;
    }
    Tuple tuple;
    try {
      tuple = TupleCodec.decode(key);
    } catch (IllegalArgumentException notATuple) {
      return message;
    }
    String quoted = "\"" + Bytes.wrap(key) + "\"";
    return tuple.size() > 0 && tuple.get(0) instanceof String
        ? message.replace(quoted, quoted + " = " + tuple)
        : message;
  }

  static List<byte[]> arrays(Collection<Bytes> keys) {
    return keys.stream().map(Bytes::array).toList();
  }

  static Optional<Bytes> value(Optional<byte[]> found) {
    return found.map(Bytes::wrap);
  }

  static Map<Bytes, Bytes> values(List<Entry> found) {
    Map<Bytes, Bytes> values = new TreeMap<>();
    found.forEach(entry -> values.put(Bytes.wrap(entry.key()), Bytes.wrap(entry.value())));
    return Collections.unmodifiableMap(values);
  }

  /**
   * Validates a duration passed by the application, and caps it so that it fits a long in
   * nanoseconds.
   */
  static Duration positive(String name, Duration duration) {
    if (duration.isNegative() || duration.isZero()) {
      throw new IllegalArgumentException(name + " must be positive: " + duration);
    }
    Duration century = Duration.ofDays(36_500);
    return duration.compareTo(century) > 0 ? century : duration;
  }
}
