/** A store's view of PD: a copy of its metadata, from which PD can be rebuilt, and its clock. */
@NullMarked
package io.rutile.server.metadata;

import org.jspecify.annotations.NullMarked;
