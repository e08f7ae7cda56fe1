package io.rutile.store.repair;

import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import org.jspecify.annotations.Nullable;

/**
 * The stored records of one region, each of which may be missing.
 *
 * @param raft term, vote and commit index, with the last index in the log
 */
public record RegionRecords(
    long regionId,
    @Nullable RegionLocalState local,
    @Nullable RaftLocalState raft,
    @Nullable RaftApplyState apply) {}
