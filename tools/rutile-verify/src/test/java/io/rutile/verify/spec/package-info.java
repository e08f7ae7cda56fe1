/** Holds the specifications in {@code specs/} against themselves, and the code against them. */
@NullMarked
package io.rutile.verify.spec;

import org.jspecify.annotations.NullMarked;
