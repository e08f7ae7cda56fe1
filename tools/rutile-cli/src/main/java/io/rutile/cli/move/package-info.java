/** {@code rutile move}: online migration from TiKV to Rutile, and back. */
@NullMarked
package io.rutile.cli.move;

import org.jspecify.annotations.NullMarked;
