package io.rutile.pd.http;

import io.rutile.base.text.Causes;
import io.rutile.pd.member.MemberDirectory;
import io.rutile.pd.monitor.Fetcher;
import io.rutile.proto.pdpb.Member;
import io.rutile.rpc.access.CallerChain;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards HTTP requests to the leader and relays its response, as PD's followers do. A request is
 * forwarded at most once, and blocks a virtual thread.
 *
 * <p>The HTTP client is created lazily: a single member never needs it, and creating it takes a
 * tenth of the startup time.
 *
 * <p>Thread-safe.
 */
public final class LeaderRedirect implements AutoCloseable {
  /** Marks a request that another member forwarded. */
  static final String REDIRECTED = "pd-redirector";

  private static final long MAX_SECONDS = 600;

  /** {@code accept} is included because it selects the format of a profile. */
  private static final List<String> REQUEST_HEADERS =
      List.of("accept", "content-type", CallerChain.HEADER);

  private static final List<String> RESPONSE_HEADERS =
      List.of("content-type", "content-disposition", "content-security-policy");

  private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(5);
  private static final long MAX_FETCH_BYTES = 8 << 20;

  /** Limits forwarded requests, because each has its own connection and buffers. */
  private final Semaphore inFlight = new Semaphore(512);

  private final MemberDirectory members;
  private final IdentityCheck check;
  private final Supplier<HttpClient> newClient;
  private @Nullable HttpClient client;
  private boolean closed;

  /** Calls {@code newClient} at most once, and later closes the client that it returns. */
  public LeaderRedirect(
      MemberDirectory members, IdentityCheck check, Supplier<HttpClient> newClient) {
    this.members = members;
    this.check = check;
    this.newClient = newClient;
  }

  private synchronized HttpClient client() throws IOException {
    if (closed) {
      throw new IOException("this PD member is shutting down");
    }
    HttpClient existing = client;
    if (existing == null) {
      existing = newClient.get();
      client = existing;
    }
    return existing;
  }

  @Override
  public void close() {
    HttpClient existing;
    synchronized (this) {
      closed = true;
      existing = client;
    }
    if (existing != null) {
      existing.shutdownNow(); // Otherwise close() would wait for a request to a frozen store.
      existing.close();
    }
  }

  /**
   * The error for a missing leader. PD's Go client looks for a new leader when it gets this status
   * or the words "no leader".
   */
  static HttpException noLeader() {
    return new HttpException(503, "[PD:apiutil:ErrRedirectNoLeader]redirect finds no leader");
  }

  boolean knowsLeader() {
    return members.leader() != null;
  }

  /** Whether the member list names this member as the leader. */
  boolean isLeader() {
    Member leader = members.leader();
    return leader != null && leader.getMemberId() == members.selfId();
  }

  /**
   * Rejects a request that was meant for another member. The sender resolves the host name again
   * for every request, so the connection can stay open.
   */
  void checkReceiver(HttpRequest request) {
    String mismatch = check.findMismatch(request::header);
    if (mismatch != null) {
      throw new HttpException(503, mismatch);
    }
  }

  HttpResponse forward(HttpRequest request, Duration timeout) throws InterruptedException {
    Member leader = members.leader();
    if (leader == null || leader.getMemberId() == members.selfId()) {
      throw noLeader();
    }
    if (request.header(REDIRECTED) != null) {
      throw new HttpException(500, "[PD:apiutil:ErrRedirectToNotLeader]redirect to not leader");
    }
    String target = request.header(HttpRequest.TARGET);
    String url = leader.getClientUrls(0) + (target == null ? request.path() : target);
    java.net.http.HttpRequest.Builder forwarded =
        java.net.http.HttpRequest.newBuilder()
            .timeout(timeout.plusSeconds(seconds(request)))
            .header(REDIRECTED, members.selfName())
            .method(request.method(), BodyPublishers.ofByteArray(request.body()));
    check.headersFor(leader.getMemberId()).forEach(forwarded::header);
    REQUEST_HEADERS.forEach(name -> {
      String value = request.header(name);
      if (value != null) {
        forwarded.header(name, value);
      }
    });
    try {
      return send(forwarded.uri(HostPort.httpUri(url)).build());
    } catch (IOException e) {
      throw new HttpException(
          503, "leader " + leader.getName() + " is unreachable: " + Causes.describe(e));
    }
  }

  /** A long request's {@code seconds} parameter, as for a profile, which extends the timeout. */
  private static long seconds(HttpRequest request) {
    return Math.clamp(request.longQueryParameter("seconds", 0), 0, MAX_SECONDS);
  }

  /**
   * Sends a request to another server of this cluster.
   *
   * @throws IOException if it does not respond
   */
  HttpResponse send(java.net.http.HttpRequest request) throws IOException, InterruptedException {
    java.net.http.HttpResponse<InputStream> response;
    if (!inFlight.tryAcquire()) {
      throw new HttpException(503, "too many forwarded requests in flight; retry later");
    }
    try {
      response = client().send(request, BodyHandlers.ofInputStream());
    } finally {
      inFlight.release();
    }
    Map<String, String> headers = new HashMap<>();
    headers.put("content-type", "application/octet-stream");
    for (String name : RESPONSE_HEADERS) {
      response.headers().firstValue(name).ifPresent(value -> headers.put(name, value));
    }
    return HttpResponse.streamed(
        response.statusCode(),
        headers,
        out -> {
          try (InputStream body = response.body()) {
            body.transferTo(out);
          }
        });
  }

  /** Fetches a URL. Implements the monitor's {@link Fetcher}. */
  public CompletableFuture<Fetcher.Reply> fetch(String url) {
    try {
      var request = java.net.http.HttpRequest.newBuilder(HostPort.httpUri(url)).build();
      var exchange =
          client()
              .sendAsync(
                  request, BodyHandlers.limiting(BodyHandlers.ofByteArray(), MAX_FETCH_BYTES));
      // The request's own timeout would not cover a server that freezes while sending the body.
      return exchange
          .thenApply(response -> new Fetcher.Reply(response.statusCode(), response.body()))
          .orTimeout(FETCH_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .whenComplete((_, _) -> exchange.cancel(true));
    } catch (IOException | IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Whether the member responds to a ping. */
  public boolean isReachable(Member member) {
    if (member.getClientUrlsCount() == 0) {
      return false;
    }
    try {
      URI pingUri = HostPort.httpUri(member.getClientUrls(0) + "/pd/api/v1/ping");
      var ping = java.net.http.HttpRequest.newBuilder(pingUri).timeout(PING_TIMEOUT).build();
      return client().send(ping, BodyHandlers.discarding()).statusCode() == 200;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
