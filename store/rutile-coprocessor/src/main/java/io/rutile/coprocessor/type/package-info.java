/** MySQL's decimals, times, durations, JSON and vectors, with their text and binary forms. */
@NullMarked
package io.rutile.coprocessor.type;

import org.jspecify.annotations.NullMarked;
