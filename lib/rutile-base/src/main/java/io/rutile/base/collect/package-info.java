/** Helpers for collections. */
@NullMarked
package io.rutile.base.collect;

import org.jspecify.annotations.NullMarked;
