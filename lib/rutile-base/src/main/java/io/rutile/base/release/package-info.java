/** Which programs and releases share a cluster. */
@NullMarked
package io.rutile.base.release;

import org.jspecify.annotations.NullMarked;
