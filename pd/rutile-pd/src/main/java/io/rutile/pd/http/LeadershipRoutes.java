package io.rutile.pd.http;

import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStore;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.member.LeaderPriorities;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.util.Map;
import java.util.function.Predicate;

/** Routes that remove PD members, set leader priorities and transfer leadership. */
public final class LeadershipRoutes {
  private static final String V1 = "/pd/api/v1";

  private final LeaderOnlyHandlers leaderOnly;

  public LeadershipRoutes(LeaderOnlyHandlers leaderOnly) {
    this.leaderOnly = leaderOnly;
  }

  public void addTo(Router router) {
    router
        .delete(V1 + "/members/name/{name}", leaderOnly.handler(LeadershipRoutes::removeByName))
        .delete(V1 + "/members/id/{id}", leaderOnly.handler(LeadershipRoutes::removeById))
        .post(V1 + "/members/name/{name}", leaderOnly.handler(LeadershipRoutes::setLeaderPriority))
        .post(V1 + "/leader/resign", leaderOnly.handler(LeadershipRoutes::resign))
        .post(V1 + "/leader/transfer/{name}", leaderOnly.handler(LeadershipRoutes::transfer));
  }

  private static MemberRecord member(
      LeaderSession session, String nameOrId, Predicate<MemberRecord> matcher) {
    return session.meta().store().members().stream()
        .filter(matcher)
        .findFirst()
        .orElseThrow(() -> new HttpException(404, "not found, pd: " + nameOrId));
  }

  private static MemberRecord memberByName(LeaderSession session, HttpRequest request) {
    String name = request.pathParameter("name");
    return member(session, name, member -> member.getName().equals(name));
  }

  private static HttpResponse removeByName(LeaderSession session, HttpRequest request) {
    return remove(session, memberByName(session, request), request.pathParameter("name"));
  }

  private static HttpResponse removeById(LeaderSession session, HttpRequest request) {
    String text = request.pathParameter("id");
    long id;
    try {
      id = Long.parseUnsignedLong(text);
    } catch (NumberFormatException e) {
      throw new HttpException(400, "\"" + text + "\" is not a member id");
    }
    return remove(session, member(session, text, member -> member.getId() == id), text);
  }

  private static HttpResponse remove(LeaderSession session, MemberRecord member, String nameOrId) {
    MetaKv.await(session.meta().store().removeMember(member.getId()));
    return HttpResponse.json("removed, pd: " + nameOrId);
  }

  private static HttpResponse setLeaderPriority(LeaderSession session, HttpRequest request) {
    MemberRecord member = memberByName(session, request);
    Map<String, Object> body = Body.object(request);
    for (Map.Entry<String, Object> property : body.entrySet()) {
      if (!property.getKey().equals("leader-priority")) {
        throw new HttpException(400, "unknown property " + property.getKey());
      }
      if (!(property.getValue() instanceof Number priority)) {
        throw new HttpException(400, "bad format leader priority");
      }
      LeaderPriorities.set(
          session.meta(), session.clusterId(), member.getId(), priority.intValue());
    }
    return HttpResponse.json("success");
  }

  private static HttpResponse resign(LeaderSession session, HttpRequest request) {
    MetaStore store = session.meta().store();
    if (store.members().size() < 2) {
      throw new HttpException(500, "no other member can become leader");
    }
    store.transferLeadership(0);
    return HttpResponse.json("The resign command is submitted.");
  }

  private static HttpResponse transfer(LeaderSession session, HttpRequest request) {
    session.meta().store().transferLeadership(memberByName(session, request).getId());
    return HttpResponse.json("The transfer command is submitted.");
  }
}
