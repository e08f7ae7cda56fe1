/** The scalar functions, grouped by category. */
@NullMarked
package io.rutile.coprocessor.function;

import org.jspecify.annotations.NullMarked;
