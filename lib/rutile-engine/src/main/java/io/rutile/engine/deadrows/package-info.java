/**
 * Lets scans skip ranges of deleted rows that GC has not collected yet, such as the head of a
 * queue. Invariant: skipping a range never changes what a scan of its snapshot returns.
 */
@NullMarked
package io.rutile.engine.deadrows;

import org.jspecify.annotations.NullMarked;
