/**
 * Clocks, timers and random numbers. Code that runs in a simulation gets them from here, so that
 * the simulation can control them.
 */
@NullMarked
package io.rutile.base.clock;

import org.jspecify.annotations.NullMarked;
