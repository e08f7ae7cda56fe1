/**
 * {@code rutile pd-ctl}: PD's control tool, a thin client of its HTTP API. The command line and the
 * shell share one table of subcommands, each with a name, a syntax and an action. Runs on the main
 * thread.
 */
@NullMarked
package io.rutile.cli.pdctl;

import org.jspecify.annotations.NullMarked;
