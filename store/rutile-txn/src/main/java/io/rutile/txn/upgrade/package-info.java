/** One-time repairs of data that earlier releases wrote. They run on the GC thread. */
@NullMarked
package io.rutile.txn.upgrade;

import org.jspecify.annotations.NullMarked;
