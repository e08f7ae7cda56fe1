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
 * The boundary between the public API and the internal futures. It waits for a future or moves its
 * completion off the I/O threads, and translates results and failures to the public types.
 */
record Calls(Executor executor) {
  /**
   * Completes futures without the client's executor, for internal steps. A caller that is waiting
   * for such a step may be occupying the executor's thread.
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

  /**
   * Applies {@code mapper} to the result on the executor, so {@code mapper} may be application
   * code.
   */
  <T, R> CompletableFuture<R> async(CompletableFuture<T> request, Function<T, R> mapper) {
    return request.handleAsync(
        (value, failure) -> {
          if (failure != null) {
            throw translate(failure);
          }
          return mapper.apply(value);
        },
        this::execute);
  }

  /**
   * Runs a completion on the executor, or in the common pool if the executor rejects it. The
   * request has already taken effect, so the rejection must not replace its result.
   */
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

  /** Converts a failure to a new public exception, so that it has the caller's stack trace. */
  static RuntimeException translate(Throwable failure) {
    Throwable unwrapped = Futures.unwrap(failure);
    if (!(unwrapped instanceof RequestException e)) {
      return unwrapped instanceof RuntimeException unchecked
          ? unchecked
          : new CompletionException(unwrapped);
    }
    String message = appendTuple(String.valueOf(e.getMessage()), e.key());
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
    if (translated instanceof RutileClientException clientException) {
      clientException.setKey(e.key());
    }
    translated.initCause(e.getCause());
    return translated;
  }

  /**
   * Adds the decoded tuple after the quoted key in a message, if the key is a packed tuple. Only
   * tuples that start with a string are shown, because many binary keys are valid tuples by
   * accident.
   */
  private static String appendTuple(String message, byte @Nullable [] key) {
    if (key == null) {
      return message;
    }
    Tuple tuple;
    try {
      tuple = TupleCodec.decode(key);
    } catch (IllegalArgumentException e) {
      return message;
    }
    String quoted = "\"" + Bytes.wrap(key) + "\"";
    return tuple.size() > 0 && tuple.get(0) instanceof String
        ? message.replace(quoted, quoted + " = " + tuple)
        : message;
  }

  static List<byte[]> toArrays(Collection<Bytes> keys) {
    return keys.stream().map(Bytes::array).toList();
  }

  static Optional<Bytes> toValue(Optional<byte[]> found) {
    return found.map(Bytes::wrap);
  }

  static Map<Bytes, Bytes> toValueMap(List<Entry> found) {
    Map<Bytes, Bytes> values = new TreeMap<>();
    found.forEach(entry -> values.put(Bytes.wrap(entry.key()), Bytes.wrap(entry.value())));
    return Collections.unmodifiableMap(values);
  }

  /** Validates an application's duration, and caps it so that its nanoseconds fit in a long. */
  static Duration requirePositive(String name, Duration duration) {
    if (duration.isNegative() || duration.isZero()) {
      throw new IllegalArgumentException(name + " must be positive: " + duration);
    }
    Duration century = Duration.ofDays(36_500);
    return duration.compareTo(century) > 0 ? century : duration;
  }
}
