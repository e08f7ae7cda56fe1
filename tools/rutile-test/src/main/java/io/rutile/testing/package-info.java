/**
 * A real Rutile cluster for an application's tests, on Java 17 and later. Start with {@link
 * io.rutile.testing.RutileTest} for JUnit, or {@link io.rutile.testing.TestCluster} for anything
 * else.
 *
 * <p>The servers run in child processes, from jars that are packed inside this library's jar. They
 * are never on the application's class path, so its dependency management cannot affect them.
 */
@NullMarked
package io.rutile.testing;

import org.jspecify.annotations.NullMarked;
