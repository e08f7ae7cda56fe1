/**
 * Fuzz tests of decoders. Each {@link io.rutile.verify.fuzz.FuzzTarget} states what must hold for
 * any input. Every build tries mutations of valid inputs, and the nightly run adds coverage-guided
 * fuzzing with Jazzer. A target is used by one thread at a time.
 */
@NullMarked
package io.rutile.verify.fuzz;

import org.jspecify.annotations.NullMarked;
