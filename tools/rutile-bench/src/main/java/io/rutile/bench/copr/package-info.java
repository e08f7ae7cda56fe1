/** Benchmarks pushed-down queries against the storage engine's bare iteration. */
@NullMarked
package io.rutile.bench.copr;

import org.jspecify.annotations.NullMarked;
