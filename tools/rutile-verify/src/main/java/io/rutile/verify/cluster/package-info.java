/**
 * A whole cluster in one thread on virtual time: the production classes of stores, transactions and
 * the placement driver on simulated disks, clocks and networks, clients that load it, trouble that
 * befalls it, and the promises that must hold. Everything follows from the seed of a run.
 *
 * <p>{@link io.rutile.verify.cluster.ClusterSim} checks replication and transactions, {@link
 * io.rutile.verify.cluster.TwoSitesSim} replication between two data centers, and {@link
 * io.rutile.verify.cluster.DataMovementSim} every way to change data with every way to see it.
 */
@NullMarked
package io.rutile.verify.cluster;

import org.jspecify.annotations.NullMarked;
