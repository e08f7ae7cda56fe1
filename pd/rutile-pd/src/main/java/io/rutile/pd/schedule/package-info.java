/**
 * Scheduling. Checkers examine one region, and schedulers the whole cluster. Both work from a
 * {@code ClusterImage} and the running operators, and return either operators or the reason for
 * none. The coordinator, owned by the cluster loop, runs them.
 */
@NullMarked
package io.rutile.pd.schedule;

import org.jspecify.annotations.NullMarked;
