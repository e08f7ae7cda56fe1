package io.rutile.pd.takeover;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;

/**
 * What a PD knew when it gave up its cluster.
 *
 * @param pairs the keys of its etcd
 * @param regions as its stores had reported them, which it keeps elsewhere
 */
public record OldState(long clusterId, List<KeyValue> pairs, List<Region> regions) {}
