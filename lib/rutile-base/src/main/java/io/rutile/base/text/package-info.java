/** Text that programs read: keys, addresses, pages, messages that clients search. */
@NullMarked
package io.rutile.base.text;

import org.jspecify.annotations.NullMarked;
