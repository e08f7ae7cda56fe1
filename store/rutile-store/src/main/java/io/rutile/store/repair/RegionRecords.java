package io.rutile.store.repair;

import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import org.jspecify.annotations.Nullable;

/**
 * What is stored about one region. Each part may be missing.
 *
 * @param raft term, vote and commit index, with the last index that the log holds
 */
public record RegionRecords(
    long regionId,
    @Nullable RegionLocalState local,
    @Nullable RaftLocalState raft,
    @Nullable RaftApplyState apply) {}
