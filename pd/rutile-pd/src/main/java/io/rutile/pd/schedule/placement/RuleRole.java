package io.rutile.pd.schedule.placement;

/** The role that a placement rule requires of its peers. */
public enum RuleRole {
  LEADER("leader"),
  VOTER("voter"),
  FOLLOWER("follower"),
  LEARNER("learner");

  private final String wireName;

  RuleRole(String wireName) {
    this.wireName = wireName;
  }

  public String wireName() {
    return wireName;
  }

  static RuleRole of(String name) {
    for (RuleRole role : values()) {
      if (role.wireName.equals(name)) {
        return role;
      }
    }
    throw PlacementException.invalidRule("invalid role " + name);
  }

  /** Whether a peer has this role. */
  boolean isMetBy(boolean learner, boolean leader) {
    return switch (this) {
      case LEADER -> leader;
      case VOTER -> !learner;
      case FOLLOWER -> !learner && !leader;
      case LEARNER -> learner;
    };
  }
}
