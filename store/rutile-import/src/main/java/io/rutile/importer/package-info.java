/**
 * Files of sorted pairs that clients send or have fetched, and that a region then takes in as a
 * whole: what {@code ADD INDEX}, {@code IMPORT INTO}, Lightning and BR's restore do.
 */
@NullMarked
package io.rutile.importer;

import org.jspecify.annotations.NullMarked;
