/** {@code rutile move}: from TiKV to Rutile while the cluster runs, and back. */
@NullMarked
package io.rutile.cli.move;

import org.jspecify.annotations.NullMarked;
