/**
 * {@code rutile tikv-ctl}: inspects and repairs a running or stopped store. In local mode it opens
 * the data directory as a store would, so it fails if the store is running. Runs on the main
 * thread.
 */
@NullMarked
package io.rutile.cli.tikvctl;

import org.jspecify.annotations.NullMarked;
