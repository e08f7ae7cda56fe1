/** From stored rows and index entries to columns. */
@NullMarked
package io.rutile.coprocessor.scan;

import org.jspecify.annotations.NullMarked;
