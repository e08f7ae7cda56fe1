/** The context of expression evaluation: types, flags, time zones, errors and warnings. */
@NullMarked
package io.rutile.coprocessor.eval;

import org.jspecify.annotations.NullMarked;
