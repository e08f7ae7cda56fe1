/**
 * Model checking of the specifications in {@code specs/}, and trace validation of the code against
 * them.
 */
@NullMarked
package io.rutile.verify.spec;

import org.jspecify.annotations.NullMarked;
