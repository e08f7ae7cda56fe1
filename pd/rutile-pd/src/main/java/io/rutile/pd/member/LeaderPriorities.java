package io.rutile.pd.member;

import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStore;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.pdmetapb.MemberRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members' leader priorities. The default is 0, and the highest wins. They are stored as
 * decimal text with PD's other member data. Stateless.
 */
public final class LeaderPriorities {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderPriorities.class);

  private LeaderPriorities() {}

  public static int of(MetaKv meta, long clusterId, long memberId) {
    String stored = clusterId == 0 ? null : meta.getString(path(clusterId, memberId));
    return stored == null ? 0 : Integer.parseInt(stored);
  }

  public static void set(MetaKv meta, long clusterId, long memberId, int priority) {
    meta.exempt().put(path(clusterId, memberId), Integer.toString(priority));
  }

  private static String path(long clusterId, long memberId) {
    return new MetaPaths(clusterId).memberPriority(memberId);
  }

  /** Transfers leadership if another voter has a higher priority. */
  static void check(MetaKv meta, long clusterId) {
    MetaStore store = meta.store();
    long leader = store.leadership().leaderId();
    long best = leader;
    int highest = of(meta, clusterId, leader);
    for (MemberRecord member : store.members()) {
      int priority = of(meta, clusterId, member.getId());
      if (priority > highest && store.isVoter(member.getId())) {
        best = member.getId();
        highest = priority;
      }
    }
    if (best != leader) {
      LOG.atInfo()
          .addKeyValue("member_id", Long.toUnsignedString(best))
          .addKeyValue("priority", highest)
          .log("transferring PD leadership to a member with a higher leader priority");
      store.transferLeadership(best);
    }
  }
}
