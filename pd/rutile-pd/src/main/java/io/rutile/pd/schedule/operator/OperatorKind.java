package io.rutile.pd.schedule.operator;

/** The category of an operator. Most have their own schedule limit. */
public enum OperatorKind {
  ADMIN("admin"),
  REPAIR("repair"),
  /** Leaves an interrupted joint state, which blocks all other changes. It moves no data. */
  LEAVE_JOINT("replica"),
  MERGE("merge"),
  REPLICA("replica"),
  SPLIT("split"),
  HOT_REGION("hot-region"),
  REGION("region"),
  LEADER("leader");

  private final String wireName;

  OperatorKind(String wireName) {
    this.wireName = wireName;
  }

  /** Whether an operator of this kind replaces a running one, and starts regardless of limits. */
  public boolean isUrgent() {
    return this == ADMIN || this == REPAIR || this == LEAVE_JOINT;
  }

  public String wireName() {
    return wireName;
  }
}
