package io.rutile.server.join;

import io.rutile.base.release.ReleaseVersion;
import io.rutile.proto.pdpb.Member;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** Determines PD's release: from {@code GetMembers}, or up to 8.5 only from the HTTP API. */
public final class PdRelease {
  private static final Logger LOG = LoggerFactory.getLogger(PdRelease.class);
  private static final String MEMBERS_PATH = "/pd/api/v1/members";

  private PdRelease() {}

  /**
   * The oldest member's release, or null if none reports one.
   *
   * @param members the result of {@code GetMembers}
   * @param tls the client identity, or null without TLS
   */
  public static @Nullable ReleaseVersion oldest(List<Member> members, @Nullable TlsIdentity tls) {
    ReleaseVersion reported = lowest(members.stream().map(Member::getBinaryVersion).toList());
    if (reported != null) {
      return reported;
    }
    for (Member member : members) {
      for (String url : member.getClientUrlsList()) {
        try {
          List<String> versions = new ArrayList<>();
          for (JsonNode row : JsonHttpClient.read(url, MEMBERS_PATH, tls).path("members")) {
            versions.add(row.path("binary_version").asString(""));
          }
          return lowest(versions);
        } catch (IOException e) {
          LOG.atInfo()
              .addKeyValue("url", url)
              .addKeyValue("error", e.toString())
              .log("failed to get the PD version");
        }
      }
    }
    return null;
  }

  private static @Nullable ReleaseVersion lowest(List<String> versions) {
    ReleaseVersion lowest = null;
    for (String version : versions) {
      ReleaseVersion parsed = ReleaseVersion.parse(version);
      if (parsed != null && (lowest == null || parsed.compareTo(lowest) < 0)) {
        lowest = parsed;
      }
    }
    return lowest;
  }
}
