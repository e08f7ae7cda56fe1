/**
 * The composition root of a store, which turns a configuration into a serving process.
 *
 * <p>It owns the order in which components start and stop. Everything here is used by the thread
 * that starts and stops the node, unless a class says otherwise.
 *
 * <p>Invariant: every component that was started is stopped, in reverse order, even if a later one
 * fails to start.
 */
@NullMarked
package io.rutile.server.node;

import org.jspecify.annotations.NullMarked;
