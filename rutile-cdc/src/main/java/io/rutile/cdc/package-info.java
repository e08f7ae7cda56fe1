/**
 * Change feeds: what is committed in a region, as it happens, after what was committed since a
 * client last looked. Captured where entries are applied and worked on by threads of their own, so
 * that a slow client costs memory up to a quota and never a write.
 */
@NullMarked
package io.rutile.cdc;

import org.jspecify.annotations.NullMarked;
