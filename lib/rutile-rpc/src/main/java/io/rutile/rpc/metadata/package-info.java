/**
 * The copy of PD's metadata that every store keeps, and how both sides tell that PD has lost part
 * of its history.
 */
@NullMarked
package io.rutile.rpc.metadata;

import org.jspecify.annotations.NullMarked;
