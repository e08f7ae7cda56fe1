package io.rutile.pd.monitor;

import io.rutile.base.text.Causes;
import io.rutile.pd.monitor.Fetcher.Reply;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Polls one URL, with at most one request in flight.
 *
 * <p>The time without a response is counted in ticks, not read from a clock. When PD itself is
 * paused or starved of CPU it does not tick, so that time does not count against other servers.
 *
 * <p>Owned by: the health check's thread.
 */
final class Probe {
  static final Duration TICK = Duration.ofMillis(500);

  /**
   * The ticks without a response after which a server counts as unresponsive: three seconds, with a
   * request outstanding for at least two of them.
   */
  static final int SILENT_TICKS = 6;

  private static final String NO_RESPONSE = "no response";

  private final Fetcher fetcher;
  private final String url;
  private @Nullable CompletableFuture<Reply> inFlight;
  private long silentTicks;
  private String failure = NO_RESPONSE;

  Probe(Fetcher fetcher, String url) {
    this.fetcher = fetcher;
    this.url = url;
  }

  /**
   * Sends a request or collects its reply, so a healthy server is probed every other tick.
   *
   * @param receiver handles the reply, and returns whether it came from the expected server
   */
  void tick(Predicate<Reply> receiver) {
    silentTicks++;
    CompletableFuture<Reply> request = inFlight;
    if (request == null) {
      inFlight = fetcher.get(url);
    } else if (request.isDone()) {
      inFlight = null;
      if (request.isCompletedExceptionally()) {
        failure = describe(request.exceptionNow());
      } else if (receiver.test(request.resultNow())) {
        silentTicks = 0;
        failure = NO_RESPONSE;
      } else {
        failure = "a different server responded";
      }
    }
  }

  private static String describe(Throwable failure) {
    return switch (failure) {
      case TimeoutException _ -> NO_RESPONSE;
      case ConnectException _ -> "cannot connect";
      default -> Causes.describe(failure);
    };
  }

  long silentTicks() {
    return silentTicks;
  }

  /** Describes why the probe is failing. */
  String failure() {
    return "GET " + url + ": " + failure;
  }
}
