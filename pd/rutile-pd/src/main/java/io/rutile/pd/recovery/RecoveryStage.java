package io.rutile.pd.recovery;

/**
 * The stages of an unsafe recovery. After the first reports, it uses either the four stages of
 * {@link RangeRecovery} or, if any store does not support that protocol, TiKV's force-leader
 * stages, which are listed after them. A stage without work is skipped, and new reports may lead
 * back to an earlier stage.
 */
public enum RecoveryStage {
  /** No recovery has been requested in this leader term. */
  IDLE("idle"),
  /** Every live store reports its peers. */
  COLLECT_REPORT("collect report"),
  /** Waits for regions that are changing or may still recover on their own. */
  WAIT_FOR_REGIONS("wait for regions"),
  /** Stores verify the surviving data that lost ranges would be restored from. */
  CHECK_COPIES("check copies"),
  /** The peers in lost ranges stop, keeping their data. */
  STOP_PEERS("stop peers"),
  /** New regions are created on the newest data of lost ranges. */
  CREATE_REGION("create region"),
  /** TiFlash's learners of lost regions are destroyed, because they cannot lead. */
  TOMBSTONE_TIFLASH_LEARNER("tombstone TiFlash learner"),
  /**
   * The targets of committed merges become force leaders first, before any other force leader
   * appends to its log.
   */
  FORCE_LEADER_FOR_COMMIT_MERGE("force leader for commit merge"),
  /** The best surviving peer of each lost region leads without a majority. */
  FORCE_LEADER("force leader"),
  /** Force leaders demote the failed voters to learners, so that the survivors form a majority. */
  DEMOTE_FAILED_VOTER("demote failed voter"),
  /**
   * Regions are created for ranges that no region covers: on a remnant if there is one, or else
   * empty.
   */
  CREATE_EMPTY_REGION("create empty region"),
  /** Force leaders return to normal Raft operation. */
  EXIT_FORCE_LEADER("exit force leader"),
  /** Every range has a region that can elect a leader. */
  FINISHED("finished"),
  /** Aborted. Completed steps are not rolled back. */
  FAILED("failed");

  private final String title;

  RecoveryStage(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }

  /** Whether the recovery has started and not yet ended. */
  public boolean isRunning() {
    return this != IDLE && this != FINISHED && this != FAILED;
  }
}
