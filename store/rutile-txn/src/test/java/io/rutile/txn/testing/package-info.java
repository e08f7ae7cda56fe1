/** Test fakes for the transaction layer, also used by other modules. */
@NullMarked
package io.rutile.txn.testing;

import org.jspecify.annotations.NullMarked;
