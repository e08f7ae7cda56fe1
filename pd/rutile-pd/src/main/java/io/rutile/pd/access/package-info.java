/** Stores and edits the access policy, and enforces it on PD's own ports. */
@NullMarked
package io.rutile.pd.access;

import org.jspecify.annotations.NullMarked;
