/** Scans stored rows and index entries, and decodes them into columns. */
@NullMarked
package io.rutile.coprocessor.scan;

import org.jspecify.annotations.NullMarked;
