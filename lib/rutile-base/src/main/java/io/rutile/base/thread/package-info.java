/** Fatal errors, process exit and signals. */
@NullMarked
package io.rutile.base.thread;

import org.jspecify.annotations.NullMarked;
