/** Values, rows and index entries as TiDB stores them, and as answers carry them. */
@NullMarked
package io.rutile.coprocessor.codec;

import org.jspecify.annotations.NullMarked;
