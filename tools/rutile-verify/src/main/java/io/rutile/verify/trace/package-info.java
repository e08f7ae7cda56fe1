/**
 * Execution traces of production classes, which TLC validates against the specifications in {@code
 * specs/}.
 *
 * <p>Mutation tests reload the simulators but share this package, so it must not refer to their
 * classes.
 */
@NullMarked
package io.rutile.verify.trace;

import org.jspecify.annotations.NullMarked;
