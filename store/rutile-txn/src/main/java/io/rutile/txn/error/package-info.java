/** The key errors of transactional requests, and their mapping to the wire. Stateless. */
@NullMarked
package io.rutile.txn.error;

import org.jspecify.annotations.NullMarked;
