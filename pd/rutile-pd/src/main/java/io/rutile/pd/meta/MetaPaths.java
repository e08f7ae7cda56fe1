package io.rutile.pd.meta;

import io.rutile.base.text.Texts;
import io.rutile.meta.ParsedValueSize;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;

/** PD's key layout in the replicated store, under {@code /pd/<cluster id>}. */
public final class MetaPaths {
  /** The cluster id, 8 bytes. */
  public static final String CLUSTER_ID = "/pd/cluster_id";

  private final String root;

  public MetaPaths(long clusterId) {
    this.root = "/pd/" + Long.toUnsignedString(clusterId);
  }

  public String allocId() {
    return root + "/alloc_id";
  }

  public String timestamp() {
    return root + "/timestamp";
  }

  public String config() {
    return root + ParsedValueSize.CONFIG;
  }

  /** The TTL overrides of the configuration. */
  public String temporaryConfig() {
    return root + ParsedValueSize.CONFIG + "_ttl";
  }

  /** See {@link ReportedVersion}. */
  public String reportedVersion() {
    return root + "/reported_version";
  }

  public String cluster() {
    return root + "/raft";
  }

  public String bootstrapTime() {
    return root + "/raft/status/raft_bootstrap_time";
  }

  public String storePrefix() {
    return root + ParsedValueSize.STORES;
  }

  public String store(long id) {
    return storePrefix() + Texts.format("%020d", id);
  }

  public String regionPrefix() {
    return root + "/raft/r/";
  }

  public String region(long id) {
    return regionPrefix() + Texts.format("%020d", id);
  }

  public String minResolvedTs() {
    return root + "/raft/min_resolved_ts";
  }

  public String externalTimestamp() {
    return root + "/raft/external_timestamp";
  }

  private String storeWeightPrefix() {
    return root + "/schedule/store_weight/";
  }

  public String storeWeight(long id) {
    return storeWeightPrefix() + Texts.format("%020d", id);
  }

  private String storeLimitPrefix() {
    return root + "/schedule/store_limit/";
  }

  public String storeLimit(long id) {
    return storeLimitPrefix() + Texts.format("%020d", id);
  }

  public String schedulerPrefix() {
    return root + ParsedValueSize.SCHEDULERS;
  }

  public String rulePrefix() {
    return root + ParsedValueSize.RULES;
  }

  public String rule(String groupId, String id) {
    return rulePrefix() + hex(groupId) + "-" + hex(id);
  }

  public String ruleGroupPrefix() {
    return root + ParsedValueSize.RULE_GROUPS;
  }

  public String ruleGroup(String id) {
    return ruleGroupPrefix() + hex(id);
  }

  /** Rule and group IDs may contain any characters. */
  private static String hex(String id) {
    return HexFormat.of().formatHex(id.getBytes(StandardCharsets.UTF_8));
  }

  public String regionLabelPrefix() {
    return root + ParsedValueSize.REGION_LABELS;
  }

  public String replicationMode() {
    return root + "/replication_mode/dr_auto_sync";
  }

  public String memberPriority(long id) {
    return root + "/member/" + Long.toUnsignedString(id) + "/leader_priority";
  }

  public String snapshotRecovering() {
    return root + "/cluster/markers/snapshot-recovering";
  }

  public String pitrRestoreMode() {
    return root + "/cluster/markers/pitr-restore-mode";
  }

  public String keyspaceMetaPrefix() {
    return root + "/keyspaces/meta/";
  }

  public String keyspaceIdPrefix() {
    return root + "/keyspaces/id/";
  }

  public String keyspaceAllocId() {
    return root + "/keyspaces/alloc_id";
  }

  public String gcPrefix() {
    return root + ParsedValueSize.GC;
  }

  public String keyspaceGcSafePointPrefix() {
    return root + "/keyspaces/gc_safe_point/";
  }

  public String keyspaceBarrierPrefix() {
    return root + ParsedValueSize.KEYSPACE_BARRIERS;
  }

  /** The prefixes that are followed by a formatted ID. */
  List<String> numberedPrefixes() {
    return List.of(
        storePrefix(),
        regionPrefix(),
        storeWeightPrefix(),
        storeLimitPrefix(),
        keyspaceMetaPrefix(),
        keyspaceGcSafePointPrefix(),
        keyspaceBarrierPrefix());
  }
}
