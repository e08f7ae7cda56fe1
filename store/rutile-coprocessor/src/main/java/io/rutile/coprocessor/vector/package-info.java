/** Values of many rows in primitive arrays, as expressions and executors pass them on. */
@NullMarked
package io.rutile.coprocessor.vector;

import org.jspecify.annotations.NullMarked;
