/** Flag types that the benchmarks share with the other tools. */
@NullMarked
package io.rutile.bench.flags;

import org.jspecify.annotations.NullMarked;
