/**
 * Checkers, which examine one region of the {@code ClusterImage} at a time and propose operators to
 * fix it. The cluster loop calls them, but a dry run may use any thread.
 */
@NullMarked
package io.rutile.pd.schedule.checker;

import org.jspecify.annotations.NullMarked;
