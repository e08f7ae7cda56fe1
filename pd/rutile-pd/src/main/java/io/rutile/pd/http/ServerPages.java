package io.rutile.pd.http;

import io.rutile.base.text.Causes;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.member.MemberDirectory;
import io.rutile.proto.pdpb.Member;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * Proxies dashboard requests to stores and other members, which the browser may be unable to reach.
 *
 * <p>A request selects a server by ID or name, and one of the pages listed here. The address comes
 * only from the server's registration, so a client cannot make PD contact an arbitrary host.
 */
public final class ServerPages {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final long MAX_SECONDS = 60;

  /** Maps a page to its path on a store's status port. */
  private static final Map<String, String> STORE_PAGES =
      Map.of(
          "about", "/dashboard/api/about",
          "backups", "/dashboard/api/backups",
          "feeds", "/dashboard/api/feeds",
          "slow-requests", "/dashboard/api/slow-requests",
          "load", "/dashboard/api/load",
          "logs", "/dashboard/api/logs",
          "settings", "/dashboard/api/settings",
          "profile", "/debug/pprof/profile");

  /** Maps a page to its path on a member's client port. */
  private static final Map<String, String> MEMBER_PAGES =
      Map.of("logs", "/dashboard/api/logs", "profile", "/dashboard/api/profile");

  private final LeaderRedirect client;
  private final MemberDirectory members;
  private final String scheme;

  /** {@code scheme} is the URL scheme of the stores' status ports, which use TLS if PD does. */
  public ServerPages(LeaderRedirect client, MemberDirectory members, String scheme) {
    this.client = client;
    this.members = members;
    this.scheme = scheme;
  }

  HttpResponse proxyToStore(LeaderSession session, HttpRequest request) {
    String path = path(STORE_PAGES, request);
    StoreInfo store = session.cluster().store(request.longPathParameter("id"));
    String address = store.meta().getStatusAddress();
    if (store.isRemoved() || address.isEmpty()) {
      throw new HttpException(404, "store " + store.id() + " has no status port");
    }
    return fetch("store " + store.id(), scheme + "://" + address, path, request);
  }

  HttpResponse proxyToMember(HttpRequest request) {
    String path = path(MEMBER_PAGES, request);
    String name = request.pathParameter("name");
    for (Member member : members.members()) {
      if (member.getName().equals(name) && member.getClientUrlsCount() > 0) {
        return fetch("member " + name, member.getClientUrls(0), path, request);
      }
    }
    throw new HttpException(404, "unknown member " + name);
  }

  private static String path(Map<String, String> pages, HttpRequest request) {
    String path = pages.get(request.pathParameter("page"));
    if (path == null) {
      throw new HttpException(404, "404 page not found");
    }
    return path;
  }

  private HttpResponse fetch(String serverName, String server, String path, HttpRequest request) {
    long seconds = request.longQueryParameter("seconds", 0);
    if (seconds < 0 || seconds > MAX_SECONDS) {
      throw new HttpException(400, "seconds must be in the range 0.." + MAX_SECONDS);
    }
    String target = Objects.requireNonNullElse(request.header(HttpRequest.TARGET), "");
    int query = target.indexOf('?');
    try {
      var forwarded =
          java.net.http.HttpRequest.newBuilder(
                  HostPort.httpUri(server + path + (query < 0 ? "" : target.substring(query))))
              .timeout(TIMEOUT.plusSeconds(seconds));
      String accepted = request.header("accept");
      if (accepted != null) {
        forwarded.header("accept", accepted);
      }
      return client.send(forwarded.build());
    } catch (IOException | IllegalArgumentException e) {
      throw new HttpException(
          502, serverName + " is unreachable at " + server + ": " + Causes.describe(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new HttpException(503, "this PD member is shutting down");
    }
  }
}
