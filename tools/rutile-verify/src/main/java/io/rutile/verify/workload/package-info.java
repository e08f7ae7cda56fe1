/**
 * Workloads that run against a real cluster during fault injection, and record histories for the
 * checkers. Each runs its own threads between start and end.
 */
@NullMarked
package io.rutile.verify.workload;

import org.jspecify.annotations.NullMarked;
