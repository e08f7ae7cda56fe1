/** Typed errors, with their codes and categories, and helpers for logging them. */
@NullMarked
package io.rutile.base.error;

import org.jspecify.annotations.NullMarked;
