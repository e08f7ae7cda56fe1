/**
 * What runs a store's single-threaded parts. An agent's state belongs to whoever calls {@link
 * io.rutile.store.agent.Agent#turn}: a thread in production, the simulator in tests. Agents talk
 * through mailboxes only.
 */
@NullMarked
package io.rutile.store.agent;

import org.jspecify.annotations.NullMarked;
