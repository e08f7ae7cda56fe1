/**
 * Schedulers, which balance or otherwise rearrange the cluster as a whole. Called by the cluster
 * loop.
 */
@NullMarked
package io.rutile.pd.schedule.schedulers;

import org.jspecify.annotations.NullMarked;
