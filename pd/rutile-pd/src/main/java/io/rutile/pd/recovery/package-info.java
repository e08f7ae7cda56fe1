/**
 * Online recovery of regions that lost the majority of their peers for good.
 *
 * <p>{@code UnsafeRecovery} owns the state, under its lock; callers are the virtual threads of
 * store heartbeats and HTTP requests. What it decides is a function of the stores' reports: {@code
 * RangeSurvey} is the picture they give together, and {@code RangeRecovery} makes the plans. {@code
 * RecoverySurvey} and {@code RecoveryPlans} do the same for clusters with TiKV stores. Invariant:
 * plans of a step are made only when every living store has reported for it, so no decision is
 * taken on half a picture.
 */
@NullMarked
package io.rutile.pd.recovery;

import org.jspecify.annotations.NullMarked;
