/**
 * {@link io.rutile.verify.raft.RaftSim} runs the real Raft core on virtual time, with a faulty
 * network and disks, under a global invariant checker.
 *
 * <p>It uses one thread and no real clock, and draws all randomness from one seed, so every run is
 * reproducible.
 */
@NullMarked
package io.rutile.verify.raft;

import org.jspecify.annotations.NullMarked;
