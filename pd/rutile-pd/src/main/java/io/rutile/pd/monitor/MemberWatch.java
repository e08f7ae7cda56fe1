package io.rutile.pd.monitor;

import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import io.rutile.proto.pdpb.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Probes the other PD members. Owned by: the health check's thread. */
final class MemberWatch {
  private final Servers servers;
  private Map<String, Probe> probes = Map.of();

  MemberWatch(Servers servers) {
    this.servers = servers;
  }

  List<Finding> tick() {
    List<Finding> findings = new ArrayList<>();
    Map<String, Probe> current = new HashMap<>();
    for (Member member : servers.members().get()) {
      if (member.getName().equals(servers.self()) || member.getClientUrlsCount() == 0) {
        continue;
      }
      String url = member.getClientUrls(0) + "/pd/api/v1/ping";
      Probe probe = probes.getOrDefault(url, new Probe(servers.fetcher(), url));
      current.put(url, probe);
      probe.tick(_ -> true);
      if (probe.silentTicks() >= Probe.SILENT_TICKS) {
        findings.add(down(member).withDetails(List.of(probe.failure())));
      }
    }
    probes = current;
    return findings;
  }

  private static Finding down(Member member) {
    return Finding.of(
        Kind.PD_MEMBER_DOWN,
        Severity.WARNING,
        member.getName(),
        "PD member " + member.getName() + " is down",
        "PD stops if it loses its majority. Restart the member, or remove it with `pd-ctl member"
            + " delete name NAME` and join a new one.");
  }
}
