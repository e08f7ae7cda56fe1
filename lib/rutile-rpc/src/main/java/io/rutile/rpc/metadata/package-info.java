/**
 * The copy of PD's metadata that every store keeps, and how stores and PD detect that PD has lost
 * part of its history.
 */
@NullMarked
package io.rutile.rpc.metadata;

import org.jspecify.annotations.NullMarked;
