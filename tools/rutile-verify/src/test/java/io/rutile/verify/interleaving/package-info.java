/**
 * Small parts that many threads share, run through the interleavings of a few threads by lincheck,
 * which owns the threads and decides before each access to memory who goes on.
 */
@org.jspecify.annotations.NullMarked
package io.rutile.verify.interleaving;
