/**
 * JMH benchmarks of hot paths. Each has a baseline in the same class, so that the ratio is
 * meaningful on any machine. Run one with {@code bin/jmh RaftLogBenchmark}.
 */
@NullMarked
package io.rutile.bench.jmh;

import org.jspecify.annotations.NullMarked;
