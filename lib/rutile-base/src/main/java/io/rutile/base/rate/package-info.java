/** Rate limiting. */
@NullMarked
package io.rutile.base.rate;

import org.jspecify.annotations.NullMarked;
