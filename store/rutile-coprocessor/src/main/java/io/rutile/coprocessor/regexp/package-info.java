/**
 * Regular expressions in the dialect that TiKV's users know, which is that of Rust's {@code regex}.
 * They match in time that is linear in the text, whatever the pattern.
 */
@NullMarked
package io.rutile.coprocessor.regexp;

import org.jspecify.annotations.NullMarked;
