/** Aggregate functions: COUNT, SUM and the others, each over many groups at once. */
@NullMarked
package io.rutile.coprocessor.aggregate;

import org.jspecify.annotations.NullMarked;
