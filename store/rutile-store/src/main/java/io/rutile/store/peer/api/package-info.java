/**
 * The interface between a peer and its store. The peer receives commands, and calls {@code
 * PeerHost} and {@code PeerSlot}.
 */
@NullMarked
package io.rutile.store.peer.api;

import org.jspecify.annotations.NullMarked;
