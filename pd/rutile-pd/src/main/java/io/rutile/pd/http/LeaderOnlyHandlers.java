package io.rutile.pd.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.config.ConfigException;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Wraps handlers that only the leader can run. A follower forwards the request, and the leader maps
 * PD's errors to HTTP statuses.
 */
public final class LeaderOnlyHandlers {
  private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration ELECTION_WAIT = Duration.ofSeconds(3);
  private static final long POLL_NANOS = 20_000_000L;
  private static final String ALLOW_FOLLOWER = "pd-allow-follower-handle";

  /** TiDB Operator matches the end of this body, including the quote and the newline. */
  private static final String NOT_BOOTSTRAPPED =
      "\"[PD:cluster:ErrNotBootstrapped]TiKV cluster not bootstrapped, please start TiKV first\"\n";

  private final LeaderCycle cycle;
  private final LeaderRedirect redirect;
  private final Clock clock;

  public LeaderOnlyHandlers(LeaderCycle cycle, LeaderRedirect redirect, Clock clock) {
    this.clock = clock;
    this.cycle = cycle;
    this.redirect = redirect;
  }

  /** A handler that needs the leader's session. */
  @FunctionalInterface
  interface SessionHandler {
    HttpResponse handle(LeaderSession session, HttpRequest request);
  }

  /**
   * Wraps a handler whose working memory grows with stored data, and runs it under a {@link
   * ScanLimiter} permit. The permit is not held while the body is sent.
   */
  HttpHandler scan(SessionHandler call) {
    return handler((session, request) -> ScanLimiter.call(() -> call.handle(session, request)));
  }

  HttpHandler handler(SessionHandler call) {
    return handler(call, FORWARD_TIMEOUT);
  }

  /** Wraps a handler for which a follower waits up to {@code timeout} on the leader. */
  HttpHandler handler(SessionHandler call, Duration timeout) {
    return request -> {
      redirect.checkReceiver(request);
      LeaderSession session = awaitElection(request);
      if (session == null) {
        return redirect.forward(request, timeout);
      }
      try {
        return call.handle(session, request);
      } catch (HttpException e) {
        throw e;
      } catch (RutileException e) {
        if (e instanceof ClusterException clusterError
            && clusterError.type() == ErrorType.NOT_BOOTSTRAPPED) {
          return HttpResponse.bytes(
              500, "application/json; charset=utf-8", NOT_BOOTSTRAPPED.getBytes(UTF_8));
        }
        String message = e.getMessage() == null ? e.toString() : e.getMessage();
        throw new HttpException(status(e, message), message);
      }
    };
  }

  /**
   * Wraps a handler that any member can run, but whose callers assume that a 200 response is the
   * leader's view. As in TiKV's PD, a request header asks for this member's own view instead, which
   * needs no leader.
   */
  HttpHandler unlessFollowerAllowed(Function<HttpRequest, HttpResponse> responder) {
    HttpHandler leaderHandler = handler((_, request) -> responder.apply(request));
    return request ->
        allowsFollower(request) ? responder.apply(request) : leaderHandler.handle(request);
  }

  static boolean allowsFollower(HttpRequest request) {
    return request.header(ALLOW_FOLLOWER) != null;
  }

  /**
   * Waits for an election to finish, as TiKV's PD does, because TiUP aborts on an error. The wait
   * includes the time that the new leader takes to load its state. A request that allows followers,
   * such as the dashboard's, does not wait if no leader is known.
   *
   * @return null unless this member is the leader
   */
  @Nullable LeaderSession awaitElection(HttpRequest request) {
    long deadline = clock.monotonicNanos() + ELECTION_WAIT.toNanos();
    LeaderSession session = cycle.session();
    while (session == null
        && (redirect.isLeader() || (!redirect.knowsLeader() && !allowsFollower(request)))
        && clock.monotonicNanos() < deadline
        && clock.awaitMonotonic(clock.monotonicNanos() + POLL_NANOS)) {
      session = cycle.session();
    }
    return session;
  }

  private static int status(RutileException failure, String message) {
    boolean isConfigError =
        failure instanceof ConfigException; // as in PD, an unknown setting is a 400
    if (!isConfigError && (message.contains("not found") || message.contains("does not exist"))) {
      return 404;
    }
    return failure.category() == ErrorCategory.CALLER ? 400 : 500;
  }
}
