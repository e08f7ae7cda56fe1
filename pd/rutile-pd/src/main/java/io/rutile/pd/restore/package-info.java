/** Recovers PD's lost data, or its lost recent part, from the stores' copies of the metadata. */
@NullMarked
package io.rutile.pd.restore;

import org.jspecify.annotations.NullMarked;
