/** File utilities that the standard library lacks. */
@NullMarked
package io.rutile.base.file;

import org.jspecify.annotations.NullMarked;
