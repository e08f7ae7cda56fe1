/**
 * A profiler for the running JVM, usable on its own by any Java program.
 *
 * <p>A process has only one profiler. Any thread may start a profile, but only one can run at a
 * time.
 */
@NullMarked
package io.rutile.profiler;

import org.jspecify.annotations.NullMarked;
