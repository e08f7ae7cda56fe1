package io.rutile.client.internal.route;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Lists;
import com.google.protobuf.MessageLite;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.rpc.Rpc;
import java.util.List;

/**
 * Limits the response size of a scan, a batch get or a batch of locks, which the protocol limits
 * only by entry count.
 *
 * <p>Such a read is sent as a unary call, which is cancelled once its response exceeds the limit.
 * Whether this client, a gateway or a store rejects the response, the caller retries with fewer
 * entries, and other requests are not affected. As an exception, the first attempt of a short read
 * uses the shared {@code BatchCommands} stream, which is cheaper.
 */
public final class ResponseLimit {
  /** A read of up to this many entries is short. */
  static final int SHORT_READ_ENTRIES = 128;

  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final int SHRINK_FACTOR = 4;

  private ResponseLimit() {}

  /** Returns the variant of {@code rpc} to use for a request that reads {@code keyCount} keys. */
  public static <Q extends MessageLite, R> Rpc<Q, R> forBatch(
      Rpc<Q, R> rpc, int keyCount, Backoff backoff) {
    return isShort(keyCount, backoff) ? rpc : withLimit(rpc, keyCount);
  }

  static boolean isShort(int entries, Backoff backoff) {
    return entries <= SHORT_READ_ENTRIES && !backoff.isRetry();
  }

  /**
   * Returns {@code rpc} as a unary call with a response limit. A single entry cannot be split, so
   * its size is not limited.
   */
  static <Q extends MessageLite, R> Rpc<Q, R> withLimit(Rpc<Q, R> rpc, int entries) {
    return rpc.unary(entries == 1 ? Integer.MAX_VALUE : MAX_RESPONSE_BYTES);
  }

  /** Wraps a step so that a batch whose response is too large is split and resent. */
  public static <T> Fanout.Step<T> withSplitOnOversize(Fanout<T> fanout, Fanout.Step<T> step) {
    return (route, batch, backoff) ->
        step.send(route, batch, backoff)
            .exceptionallyCompose(failure -> {
              if (batch.size() == 1 || !isExceeded(failure)) {
                return failedFuture(failure);
              }
              List<List<T>> subBatches = Lists.partition(batch, shrink(batch.size()));
              // The smaller batches count as retries, so even short ones are not sent on the shared
              // stream.
              return backoff
                  .redirect("the response is too large")
                  .thenCompose(unused ->
                      Fanout.runAll(
                          subBatches,
                          1,
                          keys -> fanout.run(keys, backoff, withSplitOnOversize(fanout, step))))
                  .thenApply(done -> true);
            });
  }

  static int shrink(int entries) {
    return Math.max(1, entries / SHRINK_FACTOR);
  }

  /**
   * Returns whether a store, a gateway or this client rejected a response as too large. A lock
   * request may still have taken effect, in which case its failure is UNDETERMINED.
   */
  static boolean isExceeded(Throwable failure) {
    String message = String.valueOf(Futures.unwrap(failure).getMessage());
    return RequestException.hasKind(failure, Kind.REJECTED, Kind.UNDETERMINED)
        && (message.contains("request is too large") || message.contains(Rpc.MESSAGE_TOO_LARGE));
  }
}
