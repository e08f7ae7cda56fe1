/** Marks the constants that model tests vary. */
@NullMarked
package io.rutile.base.threshold;

import org.jspecify.annotations.NullMarked;
