package io.rutile.client.pd;

import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerStats;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A region as reported by PD. Keys are encoded.
 *
 * @param leader null if PD has none on record
 * @param buckets null if not requested or not reported
 */
public record RegionInfo(
    Region region,
    @Nullable Peer leader,
    List<PeerStats> downPeers,
    List<Peer> pendingPeers,
    @Nullable Buckets buckets) {}
