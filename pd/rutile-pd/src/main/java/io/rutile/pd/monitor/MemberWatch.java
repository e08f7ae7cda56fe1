package io.rutile.pd.monitor;

import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import io.rutile.proto.pdpb.Member;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Probes the other PD members. Owned by: the health check's thread. */
final class MemberWatch {
  /**
   * The number of consecutive not-ready replies before a member is reported. That takes half a
   * minute, longer than a restarted member needs to catch up.
   */
  static final int UNREADY_REPLIES = 30;

  /** One member's readiness, from its replies. */
  private static final class MemberState {
    final Probe probe;
    int unreadyReplies;
    String reason = "";

    MemberState(Probe probe) {
      this.probe = probe;
    }

    /** Records a reply. A 404, from a release without the readiness endpoint, counts as ready. */
    boolean onReply(Fetcher.Reply reply) {
      unreadyReplies = reply.status() >= 500 ? unreadyReplies + 1 : 0;
      reason = new String(reply.body(), StandardCharsets.UTF_8).strip();
      return true;
    }
  }

  private final Servers servers;
  private Map<String, MemberState> probes = Map.of();

  MemberWatch(Servers servers) {
    this.servers = servers;
  }

  List<Finding> tick() {
    List<Finding> findings = new ArrayList<>();
    Map<String, MemberState> current = new HashMap<>();
    for (Member member : servers.members().get()) {
      if (member.getName().equals(servers.self()) || member.getClientUrlsCount() == 0) {
        continue;
      }
      String url = member.getClientUrls(0) + "/pd/api/v2/ready";
      MemberState state =
          probes.getOrDefault(url, new MemberState(new Probe(servers.fetcher(), url)));
      current.put(url, state);
      state.probe.tick(state::onReply);
      if (state.probe.silentTicks() >= Probe.SILENT_TICKS) {
        state.unreadyReplies = 0;
        findings.add(down(member).withDetails(List.of(state.probe.failure())));
      } else if (state.unreadyReplies >= UNREADY_REPLIES) {
        findings.add(unready(member).withDetails(List.of("GET " + url + ": " + state.reason)));
      }
    }
    probes = current;
    return findings;
  }

  private static Finding unready(Member member) {
    return Finding.of(
        Kind.PD_MEMBER_DOWN,
        Severity.WARNING,
        member.getName(),
        "PD member " + member.getName() + " is running but not ready",
        "It does not count toward PD's majority. Its log says why.");
  }

  private static Finding down(Member member) {
    return Finding.of(
        Kind.PD_MEMBER_DOWN,
        Severity.WARNING,
        member.getName(),
        "PD member " + member.getName() + " is down",
        "PD stops if it loses its majority. Restart the member, or remove it with `rutile pd-ctl member"
            + " delete name NAME` and join a new one.");
  }
}
