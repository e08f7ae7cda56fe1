package io.rutile.store.region;

import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftTruncatedState;

/**
 * Builds and interprets a peer's {@code RaftApplyState}. Stateless.
 *
 * <p>A leader may apply entries before they are durable in its own log, so a crash can leave the
 * log shorter than the applied index. To distinguish that from a log that lost synced entries, the
 * apply state then records the log's durable index in {@code last_commit_index}, a field that TiKV
 * no longer uses.
 */
public final class ApplyStates {
  private ApplyStates() {}

  /**
   * Builds an apply state.
   *
   * @param durableIndex the last entry that is known to be durable in the peer's log
   */
  public static RaftApplyState of(
      long index, long term, RaftTruncatedState truncated, long durableIndex) {
    return RaftApplyState.newBuilder()
        .setAppliedIndex(index)
        .setCommitIndex(index)
        .setCommitTerm(term)
        .setTruncatedState(truncated)
        .setLastCommitIndex(durableIndex < index ? durableIndex : 0)
        .build();
  }

  /** The index that the log must reach, unless it is corrupt. */
  public static long durableIndex(RaftApplyState state) {
    return state.getLastCommitIndex() == 0 ? state.getAppliedIndex() : state.getLastCommitIndex();
  }
}
