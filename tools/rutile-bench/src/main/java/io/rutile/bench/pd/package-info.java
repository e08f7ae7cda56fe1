/** Benchmarks PD's region map and scheduling with a million regions. Runs on the main thread. */
@NullMarked
package io.rutile.bench.pd;

import org.jspecify.annotations.NullMarked;
