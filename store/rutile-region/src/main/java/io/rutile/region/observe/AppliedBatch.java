package io.rutile.region.observe;

import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.OldValue;
import java.util.List;

/**
 * One applied entry of a region with the changes it made, in order.
 *
 * @param onePc whether the entry was written by a one-phase commit: committed rows come without a
 *     lock before them
 * @param oldValues the old values that the writers knew, in the order of the changes; empty unless
 *     this store proposed the entry
 */
public record AppliedBatch(
    Region region,
    long term,
    long index,
    boolean onePc,
    List<Modify> modifies,
    List<OldValue> oldValues) {}
