/** The exception that all benchmarks share. */
@NullMarked
package io.rutile.bench.error;

import org.jspecify.annotations.NullMarked;
