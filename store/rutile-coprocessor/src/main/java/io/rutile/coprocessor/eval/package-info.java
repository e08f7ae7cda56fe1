/**
 * What an evaluation knows of its request: types, flags, time zone, and the errors and warnings it
 * gives.
 */
@NullMarked
package io.rutile.coprocessor.eval;

import org.jspecify.annotations.NullMarked;
