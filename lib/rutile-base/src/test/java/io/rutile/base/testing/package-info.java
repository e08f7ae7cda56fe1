/** Test utilities for all modules, published in this module's test jar. */
@NullMarked
package io.rutile.base.testing;

import org.jspecify.annotations.NullMarked;
