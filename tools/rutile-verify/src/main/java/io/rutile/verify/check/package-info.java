/**
 * History checkers for single-key linearizability, snapshot isolation, dependency cycles and
 * workload invariants. Except for {@link io.rutile.verify.check.FeedMatcher}, they are pure
 * functions of a recorded history. An unknown verdict is a failure.
 */
@NullMarked
package io.rutile.verify.check;

import org.jspecify.annotations.NullMarked;
