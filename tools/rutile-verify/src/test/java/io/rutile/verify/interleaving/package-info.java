/**
 * Model checking of small concurrent components with Lincheck, which controls the threads and
 * chooses which one runs at each memory access.
 */
@org.jspecify.annotations.NullMarked
package io.rutile.verify.interleaving;
