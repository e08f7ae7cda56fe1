package io.rutile.pd.schedule.placement;

/**
 * A group of placement rules.
 *
 * @param index the group's position; ties are ordered by ID
 * @param override whether its rules override those of earlier groups
 */
public record RuleGroup(String id, int index, boolean override) {
  static RuleGroup withDefaults(String id) {
    return new RuleGroup(id, 0, false);
  }

  boolean isDefault() {
    return index == 0 && !override;
  }
}
