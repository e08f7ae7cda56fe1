/** API versions and key modes. Stateless. Invariant: no request reaches data of another mode. */
@NullMarked
package io.rutile.txn.keymode;

import org.jspecify.annotations.NullMarked;
