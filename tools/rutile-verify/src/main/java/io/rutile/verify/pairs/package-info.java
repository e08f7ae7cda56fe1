/**
 * The expected result for each combination of a way to change data and a way to read it.
 *
 * <p>{@link io.rutile.verify.pairs.PairTable} gives every such pair one of three verdicts. {@link
 * io.rutile.verify.pairs.History} is the reference model of what clients wrote. {@link
 * io.rutile.verify.pairs.ResultChecker} compares what they read with both, and counts the pairs
 * that were covered. Nothing here uses the code under test.
 */
@NullMarked
package io.rutile.verify.pairs;

import org.jspecify.annotations.NullMarked;
