/** The servers' system clock, which needs a newer Java than clients do. */
@NullMarked
package io.rutile.base.clock.boot;

import org.jspecify.annotations.NullMarked;
