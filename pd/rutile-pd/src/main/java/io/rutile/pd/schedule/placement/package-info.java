/**
 * Placement rules, the fit of a region to them, and region labels. {@code RuleSet} and {@code
 * RegionLabels} are immutable, and any thread may read them. {@code PlacementRules} and {@code
 * RegionLabeler} replace them one change at a time, on virtual threads, persisting each change
 * first. Invariant: in every key range that a rule set covers, some rule requires a voter or a
 * leader.
 */
@NullMarked
package io.rutile.pd.schedule.placement;

import org.jspecify.annotations.NullMarked;
