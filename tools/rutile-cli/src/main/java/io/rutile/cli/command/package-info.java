/** Utilities shared by the launcher and its commands. */
@NullMarked
package io.rutile.cli.command;

import org.jspecify.annotations.NullMarked;
