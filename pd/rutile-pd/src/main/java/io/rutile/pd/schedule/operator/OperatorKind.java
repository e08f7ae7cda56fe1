package io.rutile.pd.schedule.operator;

/** The category of an operator. Most have their own schedule limit. */
public enum OperatorKind {
  ADMIN("admin"),
  REPAIR("repair"),
  /** Leaves an interrupted joint state. It moves no data, and blocks all other changes. */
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

  /** Whether it replaces a running operator, and starts regardless of limits. */
  public boolean isUrgent() {
    return this == ADMIN || this == REPAIR || this == LEAVE_JOINT;
  }

  public String wireName() {
    return wireName;
  }
}
