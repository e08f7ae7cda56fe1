/** The scalar functions, with one family per file. */
@NullMarked
package io.rutile.coprocessor.function;

import org.jspecify.annotations.NullMarked;
