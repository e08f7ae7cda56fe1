/**
 * History checkers for single-key linearizability, snapshot isolation, dependency cycles and
 * workload invariants. They are pure functions of a recorded history, and an unknown verdict is a
 * failure.
 */
@NullMarked
package io.rutile.verify.check;

import org.jspecify.annotations.NullMarked;
