/** What ANALYZE and ADMIN CHECKSUM ask of a store: histograms, sketches, samples, checksums. */
@NullMarked
package io.rutile.coprocessor.statistics;

import org.jspecify.annotations.NullMarked;
