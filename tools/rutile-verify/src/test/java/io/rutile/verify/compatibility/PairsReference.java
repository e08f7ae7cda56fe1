package io.rutile.verify.compatibility;

import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.PairTable;
import io.rutile.verify.pairs.PairTable.Verdict;
import io.rutile.verify.pairs.View;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Generates the reference page for the {@link PairTable}, and lists the RPCs that need no row in
 * the table.
 */
final class PairsReference {
  /**
   * RPCs that stores serve but that change no rows: they read, replicate, stage files or tune the
   * store.
   */
  private static final Map<String, String> OTHER_RPCS =
      Map.of(
          "tikvpb.Tikv",
          """
          BatchCommands BatchRaft CheckLeader Coprocessor CoprocessorStream GetHealthFeedback
          GetLockWaitInfo GetStoreSafeTS KvBatchGet KvBufferBatchGet KvGet KvScan KvScanLock
          MvccGetByKey MvccGetByStartTs Raft RawBatchGet RawBatchScan RawChecksum RawGet
          RawGetKeyTTL RawScan Snapshot SplitRegion\
          """,
          "backup.Backup",
          "CheckPendingAdminOp PrepareSnapshotBackup backup",
          "cdcpb.ChangeData",
          "EventFeed EventFeedV2",
          "debugpb.Debug",
          """
          CheckRegionConsistency Compact Get GetAllRegionsInStore GetClusterInfo GetMetrics
          GetRangeProperties GetRegionProperties GetRegionReadProgress GetStoreInfo
          ModifyTikvConfig RaftLog RegionInfo RegionSize ScanMvcc\
          """,
          "deadlock.Deadlock",
          "Detect GetWaitForEntries",
          "import_sstpb.ImportSST",
          """
          AddForcePartitionRange ClearFiles Compact DuplicateDetect GetMode
          RemoveForcePartitionRange SetDownloadSpeedLimit SuspendImportRPC SwitchMode\
          """,
          "logbackup.LogBackup",
          "FlushNow GetLastFlushTSOfRegion SubscribeFlushEvent",
          "resource_usage_agent.ResourceMeteringPubSub",
          "Subscribe",
          "livenesspb.Liveness",
          "Heartbeats");

  private PairsReference() {}

  static boolean changesNoRows(String service, String rpc) {
    return List.of(OTHER_RPCS.getOrDefault(service, "").split("\\s+")).contains(rpc);
  }

  static String page() {
    return "Each way to change data can be combined with each way to see it, and shows exactly what"
        + " was committed, except as listed here. A [simulation](../internals/verification.md#data-movement)"
        + " checks all "
        + PairTable.pairs().size()
        + " pairs, and a [test of real processes](../internals/verification.md#the-swarm-test)"
        + " draws from the same table.\n\n- **Changes:** "
        + titles(EnumSet.allOf(Change.class), Change::title)
        + ".\n- **Views:** "
        + titles(EnumSet.allOf(View.class), View::title)
        + ".\n"
        + section("Refused with an error", Verdict.REFUSED)
        + section("Different, as in TiKV", Verdict.DIFFERS);
  }

  private static String section(String title, Verdict verdict) {
    return PairTable.RULES.stream()
        .filter(rule -> rule.verdict() == verdict)
        .map(rule ->
            "| %s | %s | %s |\n"
                .formatted(
                    titles(rule.changes(), Change::title),
                    titles(rule.views(), View::title),
                    rule.text()))
        .collect(
            Collectors.joining(
                "", "\n## " + title + "\n\n| change | view | what happens |\n|---|---|---|\n", ""));
  }

  private static <T> String titles(Set<T> items, Function<T, String> title) {
    return items.stream().map(title).collect(Collectors.joining("; "));
  }
}
