/** The files of exports and imports: JSON lines, and the checkpoints that make them resumable. */
@NullMarked
package io.rutile.client.internal.transfer;

import org.jspecify.annotations.NullMarked;
