/**
 * What a store remembers of PD: a copy of its metadata, from which PD can be rebuilt, and its time.
 */
@NullMarked
package io.rutile.server.metadata;

import org.jspecify.annotations.NullMarked;
