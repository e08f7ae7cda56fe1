/**
 * The contract between a peer and its store: commands in, {@code PeerHost} and {@code PeerSlot}
 * out.
 */
@NullMarked
package io.rutile.store.peer.api;

import org.jspecify.annotations.NullMarked;
