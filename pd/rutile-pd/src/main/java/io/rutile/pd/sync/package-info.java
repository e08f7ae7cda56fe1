/**
 * Region sync: the leader streams its region map to the other members, so that a new leader can
 * route clients before the stores have reported to it.
 *
 * <p>The map is too large and changes too often for the replicated store, and it needs no
 * consensus, because heartbeats are the source of truth. {@code RegionFeed} turns successive images
 * into pages for one follower, and {@code RegionReplica} is the copy that each member keeps.
 * Neither knows about the network; {@code service.RegionSyncCall} and {@code
 * service.RegionSyncClient} carry the pages over {@code SyncRegions}.
 */
@NullMarked
package io.rutile.pd.sync;

import org.jspecify.annotations.NullMarked;
