/**
 * The expected result for each combination of a way to change data and a way to see it.
 *
 * <p>{@link io.rutile.verify.pairs.PairTable} gives every pair one of three verdicts. {@link
 * io.rutile.verify.pairs.History} is the model: what clients did, in plain maps. {@link
 * io.rutile.verify.pairs.Judge} compares what they saw with both, and counts the pairs that were
 * reached. Nothing here uses the code under test.
 */
@NullMarked
package io.rutile.verify.pairs;

import org.jspecify.annotations.NullMarked;
