/**
 * The peer component that finds and fixes a stale, inconsistent or incomplete replica, and runs
 * unsafe recovery. Its entry point is {@code Repair}.
 */
@NullMarked
package io.rutile.store.peer.repair;

import org.jspecify.annotations.NullMarked;
