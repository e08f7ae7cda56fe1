/** MySQL's collations and character sets. */
@NullMarked
package io.rutile.coprocessor.collation;

import org.jspecify.annotations.NullMarked;
