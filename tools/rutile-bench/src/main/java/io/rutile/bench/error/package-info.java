/** The failure that every benchmark reports. */
@NullMarked
package io.rutile.bench.error;

import org.jspecify.annotations.NullMarked;
