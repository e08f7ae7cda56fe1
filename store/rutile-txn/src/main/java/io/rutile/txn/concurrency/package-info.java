/**
 * The concurrency manager, which async commit depends on: max_ts, and the memory locks of commits
 * in flight. Shared by all threads of a store. Invariant: a reader that has raised max_ts and found
 * no lock here never misses a commit at or below its timestamp.
 */
@NullMarked
package io.rutile.txn.concurrency;

import org.jspecify.annotations.NullMarked;
