/**
 * The store's agents: the store loops that own the peers, the log writer, and store-wide tasks such
 * as heartbeats to PD. An agent's state belongs to the thread that is running it.
 */
@NullMarked
package io.rutile.store.loop;

import org.jspecify.annotations.NullMarked;
