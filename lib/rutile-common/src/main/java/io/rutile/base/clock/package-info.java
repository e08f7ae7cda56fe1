/**
 * Clocks, timers and random numbers. All code gets them from here, so that a simulation can control
 * them.
 */
@NullMarked
package io.rutile.base.clock;

import org.jspecify.annotations.NullMarked;
