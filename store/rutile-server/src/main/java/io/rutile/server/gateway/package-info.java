/**
 * {@code rutile gateway}: one address that stands for PD and all stores.
 *
 * <p>Invariants: a request is forwarded at most once, and the gateway answers with a region error,
 * which clients take for a refusal, only if no store has received the request.
 */
@NullMarked
package io.rutile.server.gateway;

import org.jspecify.annotations.NullMarked;
