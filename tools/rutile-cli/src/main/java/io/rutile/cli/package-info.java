/**
 * The {@code rutile} command line and its subcommands.
 *
 * <p>It parses arguments, starts servers and prints results, and has no state of its own. The main
 * thread blocks until the process exits, and a shutdown hook stops the servers.
 */
@NullMarked
package io.rutile.cli;

import org.jspecify.annotations.NullMarked;
