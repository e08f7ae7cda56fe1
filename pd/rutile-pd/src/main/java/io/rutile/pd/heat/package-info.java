/**
 * Where in the key space traffic was, and when: what a heat map is drawn from.
 *
 * <p>Owned by the leading member and gone with its leadership; bounded, and kept in memory only.
 */
@NullMarked
package io.rutile.pd.heat;

import org.jspecify.annotations.NullMarked;
