/**
 * Mutation testing: loads copies of production classes with one method changed, to test the tests.
 *
 * <p>Mutations are applied to the bytecode at load time, so production code needs no switches for
 * them. Each loader is used by one thread.
 */
@NullMarked
package io.rutile.base.mutant;

import org.jspecify.annotations.NullMarked;
