/**
 * {@code rutile gateway}: a single address for PD and all stores.
 *
 * <p>Invariants: a request is forwarded at most once. The gateway answers with a region error,
 * which clients treat as a definite failure, only if no store has received the request.
 */
@NullMarked
package io.rutile.server.gateway;

import org.jspecify.annotations.NullMarked;
