/** ANALYZE and ADMIN CHECKSUM: histograms, sketches, samples and checksums. */
@NullMarked
package io.rutile.coprocessor.statistics;

import org.jspecify.annotations.NullMarked;
