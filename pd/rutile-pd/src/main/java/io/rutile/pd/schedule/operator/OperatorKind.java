package io.rutile.pd.schedule.operator;

/** Why an operator exists; each kind but the administrator's has a limit of its own. */
public enum OperatorKind {
  ADMIN("admin"),
  REPAIR("repair"),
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
    return this == ADMIN || this == REPAIR;
  }

  public String wireName() {
    return wireName;
  }
}
