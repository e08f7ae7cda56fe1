package io.rutile.region.observe;

import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.ValueBefore;
import java.util.List;

/**
 * One applied entry of a region with the changes it made, in order.
 *
 * @param onePc written by a one-phase commit: committed rows come without a lock before them
 * @param before what its writers knew of the keys that they began to change, in the order of the
 *     changes; empty where this store did not propose the entry
 */
public record AppliedBatch(
    Region region,
    long term,
    long index,
    boolean onePc,
    List<Modify> modifies,
    List<ValueBefore> before) {}
