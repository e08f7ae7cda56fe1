package io.rutile.pd.http;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.pd.access.AccessException;
import io.rutile.pd.access.MemberAccess;
import io.rutile.pd.access.PolicyChanges;
import io.rutile.pd.access.PolicyEdits;
import io.rutile.pd.access.ServerReport;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.proto.accesspb.Grant;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.accesspb.Role;
import io.rutile.proto.accesspb.Rule;
import io.rutile.rpc.access.CallerChain;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/** The API behind {@code pd-ctl access}. */
public final class AccessRoutes {
  private static final String ROOT = "/pd/api/v1/access";
  private static final String KEYSPACE = "keyspace";
  private static final String PREFIX = "prefix_hex";
  private static final Set<String> FIELDS = Set.of("name", "role", KEYSPACE, PREFIX, "force");

  private final LeaderOnlyHandlers leaderOnly;
  private final PolicyChanges changes;

  public AccessRoutes(LeaderOnlyHandlers leaderOnly, PolicyChanges changes) {
    this.leaderOnly = leaderOnly;
    this.changes = changes;
  }

  public void addTo(Router router) {
    router
        .get(ROOT, leaderOnly.handler((session, request) -> show(session)))
        .get(ROOT + "/servers", leaderOnly.handler((session, request) -> servers(request)))
        .post(ROOT + "/grant", change("The rule is saved.", AccessRoutes::grant))
        .post(ROOT + "/revoke", change("Access is revoked.", AccessRoutes::revoke))
        .post(ROOT + "/enable", change("Access control is on.", (session, body) -> enabled(true)))
        .post(
            ROOT + "/disable", change("Access control is off.", (session, body) -> enabled(false)));
  }

  private HttpHandler change(
      String successMessage,
      BiFunction<LeaderSession, Map<String, Object>, UnaryOperator<Policy>> edit) {
    return leaderOnly.handler((session, request) -> {
      List<String> caller = requireCaller(request);
      Map<String, Object> body = request.body().length == 0 ? Map.of() : Body.object(request);
      for (String field : body.keySet()) {
        if (!FIELDS.contains(field)) {
          throw new AccessException("unknown field \"" + field + '"');
        }
      }
      boolean force = Boolean.TRUE.equals(body.get("force"));
      changes.apply(session.meta(), edit.apply(session, body), caller, force);
      return HttpResponse.json(successMessage);
    });
  }

  /**
   * Returns the caller's certificate chain. TLS is required even to prepare rules in advance:
   * without it, anyone could add a rule that takes effect later.
   */
  private static List<String> requireCaller(HttpRequest request) {
    String chain = request.header(CallerChain.HEADER);
    if (chain == null) {
      throw new AccessException("access control needs TLS; configure [security] on every server");
    }
    return CallerChain.parse(chain);
  }

  private static UnaryOperator<Policy> enabled(boolean on) {
    return policy -> policy.toBuilder().setEnabled(on).build();
  }

  private static UnaryOperator<Policy> grant(LeaderSession session, Map<String, Object> body) {
    String name = Body.text(body, "name");
    String role = Body.text(body, "role");
    if (role.equals("read") || role.equals("read-write")) {
      if (!hasKeyScope(body)) {
        throw new AccessException("the role " + role + " needs a keyspace or a prefix");
      }
      Grant grant = parseKeyScope(session, body).setWrite(role.equals("read-write")).build();
      return policy -> PolicyEdits.grant(policy, name, grant);
    }
    Role clusterWideRole =
        switch (role) {
          case "cluster" -> Role.CLUSTER;
          case "admin" -> Role.ADMIN;
          case "monitor" -> Role.TENANT;
          default ->
              throw new AccessException(
                  "unknown role \"" + role + "\"; use cluster, admin, read-write, read or monitor");
        };
    if (hasKeyScope(body)) {
      throw new AccessException("the role " + role + " cannot be limited to a keyspace or prefix");
    }
    return policy -> PolicyEdits.setRole(policy, name, clusterWideRole);
  }

  private static UnaryOperator<Policy> revoke(LeaderSession session, Map<String, Object> body) {
    String name = Body.text(body, "name");
    if (!hasKeyScope(body)) {
      return policy -> PolicyEdits.revoke(policy, name);
    }
    Grant grant = parseKeyScope(session, body).build();
    return policy -> PolicyEdits.revoke(policy, name, grant);
  }

  private static boolean hasKeyScope(Map<String, Object> body) {
    return body.containsKey(KEYSPACE) || body.containsKey(PREFIX);
  }

  private static Grant.Builder parseKeyScope(LeaderSession session, Map<String, Object> body) {
    Grant.Builder grant = Grant.newBuilder();
    if (body.containsKey(KEYSPACE)) {
      String name = Body.text(body, KEYSPACE);
      grant.setKeyspace(name).setKeyspaceId(session.keyspaces().load(name).getId());
    }
    if (body.containsKey(PREFIX)) {
      String hex = Body.text(body, PREFIX);
      try {
        grant.setPrefix(ByteString.copyFrom(HexFormat.of().parseHex(hex)));
      } catch (IllegalArgumentException e) {
        throw new AccessException("the prefix \"" + hex + "\" is not hexadecimal");
      }
    }
    return grant;
  }

  private static HttpResponse show(LeaderSession session) {
    Policy policy = MemberAccess.stored(session.meta());
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("enabled", policy.getEnabled());
    json.put("version", policy.getVersion());
    json.put("rules", policy.getRulesList().stream().flatMap(r -> json(r).stream()).toList());
    return HttpResponse.json(json);
  }

  /** Formats a rule as one entry per equivalent {@code grant} command. */
  private static List<Map<String, Object>> json(Rule rule) {
    if (rule.getGrantsCount() == 0) {
      String role = rule.getRole().name().toLowerCase(Locale.ROOT);
      return List.of(entry(rule, rule.getRole() == Role.TENANT ? "monitor" : role));
    }
    return rule.getGrantsList().stream().map(grant -> json(rule, grant)).toList();
  }

  private static Map<String, Object> json(Rule rule, Grant grant) {
    Map<String, Object> json = entry(rule, grant.getWrite() ? "read-write" : "read");
    if (!grant.getKeyspace().isEmpty()) {
      json.put(KEYSPACE, grant.getKeyspace());
    }
    if (grant.getPrefix().isValidUtf8()) {
      json.put("prefix", grant.getPrefix().toStringUtf8());
    }
    json.put(PREFIX, Bytes.hex(grant.getPrefix().toByteArray()));
    return json;
  }

  private static Map<String, Object> entry(Rule rule, String role) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", rule.getName());
    json.put("role", role);
    return json;
  }

  private HttpResponse servers(HttpRequest request) {
    requireCaller(request);
    return HttpResponse.json(changes.servers().stream().map(AccessRoutes::json).toList());
  }

  private static Map<String, Object> json(ServerReport report) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("server", report.server());
    switch (report) {
      case ServerReport.Enforcing enforcing -> {
        json.put("name", enforcing.name());
        json.put("policy_version", enforcing.policyVersion());
      }
      case ServerReport.Unverified unverified -> json.put("problem", unverified.reason());
    }
    return json;
  }
}
