package io.rutile.pd.http;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.meta.etcd.Scans;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.config.ConfigException;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Handlers that only the leader can run, and PD's refusals as HTTP statuses. Another member hands
 * the request on to the leader.
 */
public final class Leading {
  private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(30);
  private static final int SESSION_POLLS = 100;
  private static final long SESSION_POLL_NANOS = 20_000_000L;

  private final LeaderCycle cycle;
  private final LeaderRedirect redirect;
  private final Clock clock;

  public Leading(LeaderCycle cycle, LeaderRedirect redirect, Clock clock) {
    this.clock = clock;
    this.cycle = cycle;
    this.redirect = redirect;
  }

  /** One answer from the leader's session. */
  @FunctionalInterface
  interface Call {
    HttpResponse answer(LeaderSession session, HttpRequest request);
  }

  /** For a call whose working memory grows with stored data. Sending the body holds no permit. */
  HttpHandler scan(Call call) {
    return handler((session, request) -> Scans.call(() -> call.answer(session, request)));
  }

  HttpHandler handler(Call call) {
    return handler(call, FORWARD_TIMEOUT);
  }

  /**
   * @param timeout how long another member waits for the leader
   */
  HttpHandler handler(Call call, Duration timeout) {
    return request -> {
      redirect.checkReceiver(request);
      LeaderSession session = awaitSession();
      if (session == null) {
        return redirect.forward(request, timeout);
      }
      try {
        return call.answer(session, request);
      } catch (HttpException e) {
        throw e;
      } catch (RutileException e) {
        String message = e.getMessage() == null ? e.toString() : e.getMessage();
        throw new HttpException(status(e, message), message);
      }
    };
  }

  /**
   * A newly elected member is named as the leader before it has loaded its state. TiUP sends its
   * next request as soon as it sees the name and aborts on an error, so that request waits.
   */
  private @Nullable LeaderSession awaitSession() {
    LeaderSession session = cycle.session();
    for (int poll = 0; session == null && poll < SESSION_POLLS && redirect.isLeader(); poll++) {
      clock.awaitMonotonic(clock.monotonicNanos() + SESSION_POLL_NANOS);
      session = cycle.session();
    }
    return session;
  }

  private static int status(RutileException failure, String message) {
    boolean setting = failure instanceof ConfigException; // PD: a bad request, even when unknown
    if (!setting && (message.contains("not found") || message.contains("does not exist"))) {
      return 404;
    }
    return failure.category() == ErrorCategory.CALLER ? 400 : 500;
  }
}
