/**
 * Regular expressions in the dialect of Rust's {@code regex} crate, which TiKV uses. Matching takes
 * time linear in the text for any pattern.
 */
@NullMarked
package io.rutile.coprocessor.regexp;

import org.jspecify.annotations.NullMarked;
