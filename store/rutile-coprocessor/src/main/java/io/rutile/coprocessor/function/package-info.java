/** The functions that queries call, one family a file. */
@NullMarked
package io.rutile.coprocessor.function;

import org.jspecify.annotations.NullMarked;
