/** Benchmarks of SST import and change feeds. */
@NullMarked
package io.rutile.bench.backup;

import org.jspecify.annotations.NullMarked;
