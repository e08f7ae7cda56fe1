/**
 * What the servers tell Java Flight Recorder. Nothing is recorded, and next to nothing is spent,
 * unless somebody has started a recording.
 */
@NullMarked
package io.rutile.base.flight;

import org.jspecify.annotations.NullMarked;
