/** Order and equality of text under MySQL's collations, and its character sets. */
@NullMarked
package io.rutile.coprocessor.collation;

import org.jspecify.annotations.NullMarked;
