/** Swarm testing: random settings, workloads and overlapping faults on real processes. */
package io.rutile.verify.swarm;
