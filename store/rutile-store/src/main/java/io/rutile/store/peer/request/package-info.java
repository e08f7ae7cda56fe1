/**
 * The peer component that checks, batches and completes reads and writes. Its entry point is {@code
 * PeerRequests}.
 */
@NullMarked
package io.rutile.store.peer.request;

import org.jspecify.annotations.NullMarked;
