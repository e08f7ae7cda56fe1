package io.rutile.pd.recovery;

/**
 * How far a recovery is. After the first reports it takes either the four stages of {@link
 * RangeRecovery} or, in a mixed cluster, TiKV's stages that follow them. A stage without work is
 * skipped, and after new facts an earlier one may come again.
 */
public enum RecoveryStage {
  /** No recovery was asked for since this member leads. */
  IDLE("idle"),
  /** Every living store is asked for its peers. */
  COLLECT_REPORT("collect report"),
  /** Regions that may still recover by themselves, or are changing, get time. */
  WAIT_FOR_REGIONS("wait for regions"),
  /** Stores read copies that lost ranges would come from. */
  CHECK_COPIES("check copies"),
  /** The peers in lost ranges stop, and leave their rows. */
  STOP_PEERS("stop peers"),
  /** Lost ranges get new regions on their newest rows. */
  CREATE_REGION("create region"),
  /** Columnar learners that hold the newest data of a lost region are given up: they never lead. */
  TOMBSTONE_TIFLASH_LEARNER("tombstone TiFlash learner"),
  /**
   * Regions into which a merge was committed come first, before a forced leader adds to the log.
   */
  FORCE_LEADER_FOR_COMMIT_MERGE("force leader for commit merge"),
  /** The best surviving peer of each lost region leads without a majority. */
  FORCE_LEADER("force leader"),
  /** Forced leaders make learners of the lost voters, so that the survivors are a majority. */
  DEMOTE_FAILED_VOTER("demote failed voter"),
  /** Ranges of which nothing survived get empty regions. */
  CREATE_EMPTY_REGION("create empty region"),
  /** Forced leaders are ordinary ones again. */
  EXIT_FORCE_LEADER("exit force leader"),
  /** Every range has a region that can elect a leader. */
  FINISHED("finished"),
  /** Given up; what was done stays done. */
  FAILED("failed");

  private final String title;

  RecoveryStage(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }

  /** Whether stores are waited for, and scheduling has to rest. */
  public boolean isRunning() {
    return this != IDLE && this != FINISHED && this != FAILED;
  }
}
