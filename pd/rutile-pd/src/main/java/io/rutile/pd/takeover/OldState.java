package io.rutile.pd.takeover;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;

/**
 * The state of TiKV's PD at the time that a takeover stopped it from leading.
 *
 * @param pairs the key-value pairs in its etcd
 * @param regions the old PD's region map, which it keeps outside etcd
 */
public record OldState(long clusterId, List<KeyValue> pairs, List<Region> regions) {}
