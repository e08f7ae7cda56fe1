/**
 * Resource groups as a store knows them: whose requests run first, and how much processor time
 * background work may take. Owns no thread. Invariant: a request is delayed only before it has a
 * latch, a snapshot or a place in a pool, so that others never wait for it.
 */
@NullMarked
package io.rutile.txn.groups;

import org.jspecify.annotations.NullMarked;
