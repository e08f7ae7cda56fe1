/**
 * Resource control on a store: request priorities, and the CPU quota of background work. Owns no
 * thread. Invariant: a request is delayed only before it holds a latch, a snapshot or a pool slot,
 * so that others never wait for it.
 */
@NullMarked
package io.rutile.txn.groups;

import org.jspecify.annotations.NullMarked;
