/**
 * Deterministic simulations of a whole cluster, on virtual time and with one thread running at a
 * time. The production classes of stores, transactions and PD run on simulated disks, clocks and
 * networks, under client load and injected faults, while checkers verify the invariants. The seed
 * determines the whole run.
 *
 * <p>{@link io.rutile.verify.cluster.ClusterSim} checks replication and transactions, {@link
 * io.rutile.verify.cluster.TwoSitesSim} replication between two data centers, and {@link
 * io.rutile.verify.cluster.DataMovementSim} every combination of a way to change data and a way to
 * read it. {@link io.rutile.verify.cluster.ProcessTables} runs the same clients on real servers.
 */
@NullMarked
package io.rutile.verify.cluster;

import org.jspecify.annotations.NullMarked;
