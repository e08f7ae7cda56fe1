/**
 * Decoders against bytes that nobody wrote on purpose. Each {@link
 * io.rutile.verify.fuzz.FuzzTarget} states what must hold for any input; the build tries mutations
 * of good inputs, the night lets Jazzer look for the rest by coverage. One thread at a time uses a
 * target.
 */
@NullMarked
package io.rutile.verify.fuzz;

import org.jspecify.annotations.NullMarked;
