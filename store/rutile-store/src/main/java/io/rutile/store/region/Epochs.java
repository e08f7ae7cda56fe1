package io.rutile.store.region;

import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.AdminCmdType;

/**
 * Defines which admin commands check, and which change, a region epoch's version and conf_ver.
 * Every peer must reach the same decision, at propose and again at apply, so this table is part of
 * the replicated state machine.
 */
public final class Epochs {
  /** What one kind of command does with the epoch. */
  public record Rule(
      boolean checksVersion,
      boolean checksConfVer,
      boolean changesVersion,
      boolean changesConfVer) {}

  private static final Rule CONF_CHANGE = new Rule(false, true, false, true);
  private static final Rule RANGE_CHANGE = new Rule(true, true, true, false);
  private static final Rule PREPARE_MERGE = new Rule(true, true, true, true);
  private static final Rule CHECKED = new Rule(true, true, false, false);
  private static final Rule UNCHECKED = new Rule(false, false, false, false);

  private Epochs() {}

  public static Rule ruleOf(AdminCmdType type) {
    return switch (type) {
      case ChangePeer, ChangePeerV2, BatchSwitchWitness -> CONF_CHANGE;
      case Split, BatchSplit, CommitMerge, RollbackMerge -> RANGE_CHANGE;
      case PrepareMerge -> PREPARE_MERGE;
      case PrepareFlashback, FinishFlashback -> CHECKED;
      case TransferLeader, CompactLog, ComputeHash, VerifyHash, UpdateGcPeer -> UNCHECKED;
      case InvalidAdmin, UNRECOGNIZED -> CHECKED;
    };
  }

  /**
   * Whether a region in flashback rejects the command, in order to keep its range and peers. A
   * merge that has already begun may finish. Otherwise a flashback of both regions would deadlock,
   * because the merge source cannot enter flashback until the merge ends.
   */
  public static boolean isBlockedByFlashback(AdminCmdType type) {
    return switch (type) {
      case ChangePeer, ChangePeerV2, BatchSwitchWitness, Split, BatchSplit, PrepareMerge -> true;
      case CommitMerge,
          RollbackMerge,
          PrepareFlashback,
          FinishFlashback,
          TransferLeader,
          CompactLog,
          ComputeHash,
          VerifyHash,
          UpdateGcPeer,
          InvalidAdmin,
          UNRECOGNIZED ->
          false;
    };
  }

  /**
   * Whether ordinary writes proposed at {@code version} may still take effect. The region's peers
   * may have changed since, but its range may not.
   */
  public static boolean matchesVersion(long version, RegionImage current) {
    return version == current.version();
  }

  /** Whether an admin command with epoch {@code requested} may run at epoch {@code current}. */
  public static boolean satisfies(Rule rule, RegionEpoch requested, RegionEpoch current) {
    return (!rule.checksVersion() || requested.getVersion() == current.getVersion())
        && (!rule.checksConfVer() || requested.getConfVer() == current.getConfVer());
  }

  /** Whether {@code a} is older than {@code b} in version or conf_ver. */
  public static boolean isStale(RegionEpoch a, RegionEpoch b) {
    return a.getVersion() < b.getVersion() || a.getConfVer() < b.getConfVer();
  }
}
