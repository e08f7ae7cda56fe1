package io.rutile.pd.takeover;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;

/**
 * The state of the old PD when it was deposed.
 *
 * @param pairs the keys of its etcd
 * @param regions the old PD's region map, which it keeps outside etcd
 */
public record OldState(long clusterId, List<KeyValue> pairs, List<Region> regions) {}
