/** Versions, and which programs and releases can share a cluster. */
@NullMarked
package io.rutile.base.release;

import org.jspecify.annotations.NullMarked;
