/**
 * {@code rutile backup}, {@code restore} and {@code log-backup}. The commands parse flags and print
 * results; the work is done in {@code rutile-backup}.
 */
@NullMarked
package io.rutile.cli.backup;

import org.jspecify.annotations.NullMarked;
