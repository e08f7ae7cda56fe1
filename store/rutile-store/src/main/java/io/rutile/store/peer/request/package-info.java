/**
 * The part of a peer that checks, batches and answers reads and writes. Its entry point is {@code
 * PeerRequests}.
 */
@NullMarked
package io.rutile.store.peer.request;

import org.jspecify.annotations.NullMarked;
