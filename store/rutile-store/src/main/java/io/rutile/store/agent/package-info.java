/**
 * Runs a store's single-threaded components. An agent's state belongs to the caller of {@link
 * io.rutile.store.agent.Agent#runOnce}: a pool thread in production, the simulator in tests. Agents
 * send each other commands through mailboxes.
 */
@NullMarked
package io.rutile.store.agent;

import org.jspecify.annotations.NullMarked;
