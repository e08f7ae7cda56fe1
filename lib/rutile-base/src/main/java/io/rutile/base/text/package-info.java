/** Formatting of text and error messages. */
@NullMarked
package io.rutile.base.text;

import org.jspecify.annotations.NullMarked;
