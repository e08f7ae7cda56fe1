/** PD's key layout in its replicated store ({@code io.rutile.meta}). */
@NullMarked
package io.rutile.pd.meta;

import org.jspecify.annotations.NullMarked;
