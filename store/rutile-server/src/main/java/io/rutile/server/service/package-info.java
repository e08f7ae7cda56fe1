/**
 * A store's gRPC services, in front of the storage facade.
 *
 * <p>They are called on the transport's event loops and never block those: a request that may block
 * is handed to the storage pools or another executor, and its response is written once it
 * completes.
 *
 * <p>Invariant: every request gets exactly one response, even after an unexpected failure.
 */
@NullMarked
package io.rutile.server.service;

import org.jspecify.annotations.NullMarked;
