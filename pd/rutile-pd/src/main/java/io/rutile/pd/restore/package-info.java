/**
 * Recovery from the loss of PD's data, or of its recent part, with the copies of the metadata that
 * stores keep.
 */
@NullMarked
package io.rutile.pd.restore;

import org.jspecify.annotations.NullMarked;
