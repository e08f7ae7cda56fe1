/**
 * The peer component that changes the region through admin commands: conf change, split, merge,
 * flashback and log GC. Its entry point is {@code AdminCommands}.
 */
@NullMarked
package io.rutile.store.peer.admin;

import org.jspecify.annotations.NullMarked;
