package io.rutile.meta;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaCommand;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/** A command for the store's thread. */
sealed interface MetaTask {
  /** A Raft message from another member. May be lost. */
  record Step(Message message) implements MetaTask {}

  /** A MsgSnapshot with its synced file. {@code done} is always completed. */
  record Install(Message message, Path file, CompletableFuture<Void> done) implements MetaTask {}

  /** Rewrites this member's snapshot file, which is corrupt. */
  record RewriteSnapshot() implements MetaTask {}

  record Unreachable(long memberId) implements MetaTask {}

  record SnapshotSent(long memberId, boolean delivered) implements MetaTask {}

  /** Stops this member, because another has reported that it was removed or has lost its data. */
  record Leave(MetaStoreException reason) implements MetaTask {}

  /**
   * Proposes a write. {@code done} is always completed. If {@code term} is not 0, the write is
   * rejected unless this member leads in that term.
   */
  record Propose(MetaCommand.Builder command, long term, CompletableFuture<Object> done)
      implements MetaTask {}

  /** A membership change. {@code done} is always completed. */
  record ChangeMember(MemberRecord record, CompletableFuture<Object> done) implements MetaTask {}

  /** The barrier of a linearizable read. */
  record Barrier(CompletableFuture<Void> done) implements MetaTask {}

  record KeepAlive(long leaseId, CompletableFuture<Long> done) implements MetaTask {}

  record AddLeadershipListener(LeadershipListener listener) implements MetaTask {}

  /** Transfers leadership to a member, or to the most up-to-date one if {@code memberId} is 0. */
  record Transfer(long memberId) implements MetaTask {}

  record Wake() implements MetaTask {}
}
