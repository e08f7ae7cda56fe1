/**
 * {@code rutile tikv-ctl}: looks into a store that does not run, and repairs it. It opens the data
 * directory as a store does, so it refuses one that a store has open. Runs on the main thread.
 */
@NullMarked
package io.rutile.cli.tikvctl;

import org.jspecify.annotations.NullMarked;
