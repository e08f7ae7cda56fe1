/**
 * One replica of one region. {@link io.rutile.store.peer.Peer} coordinates five components, each in
 * a subpackage, and its store loop owns all of them.
 *
 * <p>Invariants: votes and acknowledgments are sent only once the log writer has reported them
 * durable, and entries reach the apply worker once and in order.
 */
@NullMarked
package io.rutile.store.peer;

import org.jspecify.annotations.NullMarked;
