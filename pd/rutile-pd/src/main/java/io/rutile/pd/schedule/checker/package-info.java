/**
 * Checkers, which examine one region at a time and propose operators to fix it. They are functions
 * of the {@code ClusterImage}, called by the cluster loop.
 */
@NullMarked
package io.rutile.pd.schedule.checker;

import org.jspecify.annotations.NullMarked;
