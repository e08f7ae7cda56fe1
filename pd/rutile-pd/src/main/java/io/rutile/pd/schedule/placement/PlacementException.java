package io.rutile.pd.schedule.placement;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** An invalid rule, rule group or label rule. Nothing was changed. */
public final class PlacementException extends RutileException {
  private PlacementException(String code, String message) {
    super(code, ErrorCategory.CALLER, message);
  }

  /** A single rule is invalid. */
  static PlacementException invalidRule(String message) {
    return new PlacementException(
        "PD:placement:ErrRuleContent", "invalid rule content, " + message);
  }

  /** The combination of rules is invalid. */
  static PlacementException invalidRuleList(String message) {
    return new PlacementException(
        "PD:placement:ErrBuildRuleList", "build rule list failed, " + message);
  }

  static PlacementException invalidLabelRule(String message) {
    return new PlacementException(
        "PD:region:ErrRegionRuleContent", "invalid region rule content, " + message);
  }
}
