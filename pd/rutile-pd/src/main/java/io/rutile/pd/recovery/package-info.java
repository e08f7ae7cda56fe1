/**
 * Online unsafe recovery of regions that have permanently lost a majority of their peers.
 *
 * <p>{@code UnsafeRecovery} owns the state, under its lock; callers are the virtual threads of
 * store heartbeats and HTTP requests. Its decisions are a function of the stores' reports: {@code
 * RangeSurvey} combines them, and {@code RangeRecovery} makes the plans. {@code RecoverySurvey} and
 * {@code RecoveryPlans} do the same for clusters with TiKV stores. Invariant: a step is planned
 * only once every live store has reported, so no decision rests on partial information.
 */
@NullMarked
package io.rutile.pd.recovery;

import org.jspecify.annotations.NullMarked;
