/**
 * A store's local copy of PD's metadata, from which PD can be rebuilt, and its estimate of PD's
 * clock.
 */
@NullMarked
package io.rutile.server.metadata;

import org.jspecify.annotations.NullMarked;
