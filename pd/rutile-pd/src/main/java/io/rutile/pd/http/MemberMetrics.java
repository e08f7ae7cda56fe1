package io.rutile.pd.http;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.ProcessMetrics;
import io.rutile.base.metric.Readings;
import io.rutile.meta.Leadership;
import io.rutile.meta.RaftMetaStore;
import io.rutile.meta.RaftProgress;
import io.rutile.meta.SpaceQuota;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.pd.tso.TimestampOracle;
import java.lang.management.ManagementFactory;
import java.util.Map;

/**
 * The metrics that every member exports: its process, its Raft state and its store. Some use etcd's
 * names, because PD's dashboards and alerts query them.
 */
public record MemberMetrics(
    LeaderCycle cycle, RaftMetaStore store, long memberId, SpaceQuota quota, Clock clock)
    implements Readings {
  private static final ProcessMetrics PROCESS = new ProcessMetrics();
  private static final String TYPE = "type";

  @Override
  public void read(Sink sink) {
    PROCESS.read(sink);
    sink.put("pd_service_maxprocs", Map.of(), Runtime.getRuntime().availableProcessors());
    if (ManagementFactory.getOperatingSystemMXBean()
        instanceof com.sun.management.OperatingSystemMXBean system) {
      sink.put("pd_service_memory_quota_bytes", Map.of(), system.getTotalMemorySize());
    }
    Leadership leadership = store.leadership();
    sink.put("etcd_server_has_leader", Map.of(), leadership.leaderId() == 0 ? 0 : 1);
    sink.put("etcd_server_is_leader", Map.of(), leadership.leaderId() == memberId ? 1 : 0);
    sink.put("service_member_role", Map.of("service", "PD"), cycle.session() == null ? 0 : 1);
    RaftProgress progress = store.progress();
    sink.put("pd_server_etcd_state", Map.of(TYPE, "term"), progress.term());
    sink.put("pd_server_etcd_state", Map.of(TYPE, "committedIndex"), progress.commit());
    sink.put("pd_server_etcd_state", Map.of(TYPE, "appliedIndex"), progress.applied());
    long inUse = quota.usedBytes();
    long history = store.footprint().historyBytes();
    sink.put("etcd_mvcc_db_total_size_in_bytes", Map.of(), inUse + history);
    sink.put("etcd_mvcc_db_total_size_in_use_in_bytes", Map.of(), inUse);
    sink.put("etcd_server_quota_backend_bytes", Map.of(), quota.limitBytes());
    String cluster = "cluster" + Long.toUnsignedString(cycle.clusterId());
    sink.put("pd_cluster_metadata", Map.of(TYPE, cluster), 1);
    LeaderCycle.Timestamps serving = cycle.timestamps();
    if (serving != null) {
      long physical = TimestampOracle.physical(serving.oracle().current());
      Map<String, String> global = Map.of("dc", "global");
      sink.put("pd_cluster_tso", Map.of(TYPE, "tso", "dc", "global"), physical);
      sink.put("pd_cluster_tso_gap_millionseconds", global, clock.wallMillis() - physical);
    }
  }
}
