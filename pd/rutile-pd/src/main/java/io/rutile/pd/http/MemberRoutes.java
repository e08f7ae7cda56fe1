package io.rutile.pd.http;

import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.release.Build;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.pd.member.MemberDirectory;
import io.rutile.proto.pdpb.Member;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Routes for PD's members: the list, health, readiness and version. */
public final class MemberRoutes {
  private static final String V1 = "/pd/api/v1";

  private final LeaderCycle cycle;
  private final MemberDirectory members;
  private final Predicate<Member> isHealthy;
  private final BooleanSupplier isCaughtUp;
  private final MetricRegistry metrics;
  private final long startSeconds;

  /**
   * @param isHealthy whether another member responds
   * @param isCaughtUp whether this member is a voter and has applied every entry that was committed
   *     before it started
   * @param startSeconds the start time of this process, in Unix seconds
   */
  public MemberRoutes(
      LeaderCycle cycle,
      MemberDirectory members,
      Predicate<Member> isHealthy,
      BooleanSupplier isCaughtUp,
      MetricRegistry metrics,
      long startSeconds) {
    this.cycle = cycle;
    this.members = members;
    this.isHealthy = isHealthy;
    this.isCaughtUp = isCaughtUp;
    this.metrics = metrics;
    this.startSeconds = startSeconds;
  }

  public void addTo(Router router, LeaderOnlyHandlers leaderOnly) {
    HttpHandler health = leaderOnly.unlessFollowerAllowed(this::health);
    router
        .get(V1 + "/version", request -> HttpResponse.json(Map.of("version", members.version())))
        .get(V1 + "/status", this::status)
        .get(V1 + "/ping", request -> HttpResponse.text(200, ""))
        .get("/pd/ping", request -> ping(leaderOnly, request))
        .get(V1 + "/health", health)
        .get("/pd/health", health)
        .get("/health", request -> HttpResponse.json(Map.of("health", "true")))
        .get(V1 + "/members", leaderOnly.unlessFollowerAllowed(this::members))
        .get(V1 + "/leader", request -> HttpResponse.json(Json.member(leader(leaderOnly, request))))
        .get("/pd/api/v2/ready", this::ready)
        .get("/pd/api/v2/readyz", this::ready)
        .post(V1 + "/admin/log", MemberRoutes::setLogLevel)
        .get("/metrics", this::metrics)
        .allow(Right.ANYONE, "/health", "/pd/ping", V1 + "/ping")
        .allow(Right.ANYONE, "/pd/api/v2/ready", "/pd/api/v2/readyz")
        .allow(Right.CLIENT, "/metrics", "/pd/health", V1 + "/health", V1 + "/version")
        .allow(Right.CLIENT, V1 + "/status", V1 + "/members", V1 + "/leader");
  }

  /**
   * Succeeds if this member serves clients and counts toward the quorum, so that it is safe to stop
   * another member.
   */
  private HttpResponse ready(HttpRequest request) {
    if (members.leader() == null) {
      throw new HttpException(500, "no leader is known");
    }
    if (!isCaughtUp.getAsBoolean()) {
      throw new HttpException(500, "this member is catching up with the leader");
    }
    return HttpResponse.text(200, "ok");
  }

  /** Sets the log level of this member only. The body is the level as a JSON string. */
  private static HttpResponse setLogLevel(HttpRequest request) {
    ConfigRoutes.setLogLevel(request.bodyText().replace("\"", "").trim());
    return HttpResponse.json("The log level is updated.");
  }

  private HttpResponse metrics(HttpRequest request) {
    return HttpResponse.bytes(200, MetricRegistry.contentType(), metrics.scrape());
  }

  private HttpResponse status(HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("build_ts", "");
    json.put("version", members.version());
    json.put("git_hash", Build.GIT_HASH);
    json.put("start_timestamp", startSeconds);
    json.put("kernel_type", "Classic");
    return HttpResponse.json(json);
  }

  private HttpResponse health(HttpRequest request) {
    List<Object> all = new ArrayList<>();
    for (Member member : members.members()) {
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("name", member.getName());
      json.put("member_id", Json.id(member.getMemberId()));
      json.put("client_urls", List.copyOf(member.getClientUrlsList()));
      json.put("health", member.getMemberId() == members.selfId() || isHealthy.test(member));
      all.add(json);
    }
    return HttpResponse.json(all);
  }

  private HttpResponse members(HttpRequest request) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("header", Map.of("cluster_id", Json.id(cycle.clusterId())));
    json.put("members", members.members().stream().map(Json::member).toList());
    Member leader = members.leader();
    if (leader != null) {
      json.put("leader", Json.member(leader));
      json.put("etcd_leader", Json.member(leader));
    } else if (!LeaderOnlyHandlers.allowsFollower(request)) {
      // Leadership was lost just now. TiDB Operator 2 crashes on a list without a leader.
      throw LeaderRedirect.noLeader();
    }
    return HttpResponse.json(json);
  }

  /** Succeeds once there is a leader. TiUP waits for this before it restarts the next member. */
  private HttpResponse ping(LeaderOnlyHandlers leaderOnly, HttpRequest request) {
    leader(leaderOnly, request);
    return HttpResponse.text(200, "");
  }

  private Member leader(LeaderOnlyHandlers leaderOnly, HttpRequest request) {
    leaderOnly.awaitElection(request);
    Member leader = members.leader();
    if (leader == null) {
      throw LeaderRedirect.noLeader();
    }
    return leader;
  }
}
