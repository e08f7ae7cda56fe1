/** Typed errors, with their codes and categories. */
@NullMarked
package io.rutile.base.error;

import org.jspecify.annotations.NullMarked;
