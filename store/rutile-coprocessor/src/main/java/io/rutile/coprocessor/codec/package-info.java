/** TiDB's encodings of values, rows, index entries and responses. */
@NullMarked
package io.rutile.coprocessor.codec;

import org.jspecify.annotations.NullMarked;
