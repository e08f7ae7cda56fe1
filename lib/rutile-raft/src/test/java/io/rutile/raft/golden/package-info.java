/**
 * Golden scripts: a small language that drives nodes step by step, and the full trace of what they
 * do.
 *
 * <p>Single-threaded. A script's nodes, disks and network live in one {@link
 * io.rutile.raft.golden.ScriptWorld}.
 */
@NullMarked
package io.rutile.raft.golden;

import org.jspecify.annotations.NullMarked;
