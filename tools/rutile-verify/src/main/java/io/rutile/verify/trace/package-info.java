/**
 * What simulators write down for TLC: the steps of production classes, to be held against the
 * specifications in {@code specs/}.
 *
 * <p>Planted faults load the simulators anew and share this package, so it knows no class of them.
 */
@NullMarked
package io.rutile.verify.trace;

import org.jspecify.annotations.NullMarked;
