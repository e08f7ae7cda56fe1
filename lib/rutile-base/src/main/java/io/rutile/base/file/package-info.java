/** What the standard library lacks for files. Stateless. */
@NullMarked
package io.rutile.base.file;

import org.jspecify.annotations.NullMarked;
