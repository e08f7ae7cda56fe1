/** What the launcher and its commands share. */
@NullMarked
package io.rutile.cli.command;

import org.jspecify.annotations.NullMarked;
