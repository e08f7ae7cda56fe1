package io.rutile.pd.http;

import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.keyspace.Keyspaces;
import io.rutile.proto.keyspacepb.KeyspaceState;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Routes that create or reserve keyspaces with specific IDs. A restore needs them, because the
 * restored keys contain their keyspace's ID.
 */
public final class KeyspaceIdRoutes {
  private static final String KEYSPACES = "/pd/api/v2/keyspaces";

  private final LeaderOnlyHandlers leaderOnly;

  public KeyspaceIdRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .post(KEYSPACES + "/id", leaderOnly.handler(KeyspaceIdRoutes::create))
        .post(KEYSPACES + "/reserve", leaderOnly.handler(KeyspaceIdRoutes::reserve));
  }

  /** Creates a keyspace with a given ID. The request is as in TiKV's PD, plus an optional state. */
  private static HttpResponse create(LeaderSession session, HttpRequest request) {
    Map<String, Object> body = Body.object(request);
    Map<String, String> config = new LinkedHashMap<>();
    if (body.get("config") instanceof Map<?, ?> requested) {
      requested.forEach((key, value) -> config.put(String.valueOf(key), String.valueOf(value)));
    }
    return HttpResponse.json(
        Json.keyspace(
            session.createKeyspace(id(body), Body.text(body, "name"), state(body), config)));
  }

  /** Reserves all keyspace IDs up to the given one, so that PD allocates only higher IDs. */
  private static HttpResponse reserve(LeaderSession session, HttpRequest request) {
    int id = id(Body.object(request));
    session.keyspaces().reserveUpTo(id);
    return HttpResponse.json(Map.of("id", id));
  }

  private static int id(Map<String, Object> body) {
    long id = Body.number(body, "id");
    if (id < 1 || id > Keyspaces.MAX_ID) {
      throw new HttpException(400, "id must be between 1 and " + Keyspaces.MAX_ID);
    }
    return (int) id;
  }

  private static KeyspaceState state(Map<String, Object> body) {
    String name = String.valueOf(body.getOrDefault("state", KeyspaceState.ENABLED));
    return Arrays.stream(KeyspaceState.values())
        .filter(state -> state != KeyspaceState.UNRECOGNIZED && state.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() -> new HttpException(400, "unknown keyspace state " + name));
  }
}
