/**
 * What a checker or scheduler is given, the cluster as it is with the rules for it, and what it
 * gives back: a proposal with its reason. Values for one round of the cluster loop.
 */
@NullMarked
package io.rutile.pd.schedule.plan;

import org.jspecify.annotations.NullMarked;
