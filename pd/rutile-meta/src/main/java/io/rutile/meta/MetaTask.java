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

  /** This member's snapshot file is corrupt. */
  record RewriteSnapshot() implements MetaTask {}

  record Unreachable(long memberId) implements MetaTask {}

  record SnapshotSent(long memberId, boolean delivered) implements MetaTask {}

  /** Another member has shown that this one must not take part in the group. */
  record Leave(MetaStoreException reason) implements MetaTask {}

  /**
   * A write. {@code done} is always completed. With a nonzero term, it is refused unless this
   * member leads in that term.
   */
  record Propose(MetaCommand.Builder command, long term, CompletableFuture<Object> done)
      implements MetaTask {}

  /** A membership change. {@code done} is always completed. */
  record ChangeMember(MemberRecord record, CompletableFuture<Object> done) implements MetaTask {}

  /** The barrier of a linearizable read. */
  record Barrier(CompletableFuture<Void> done) implements MetaTask {}

  record KeepAlive(long leaseId, CompletableFuture<Long> done) implements MetaTask {}

  record AddLeadershipListener(LeadershipListener listener) implements MetaTask {}

  /** Transfers leadership to a member, or with 0 to the most up-to-date one. */
  record Transfer(long memberId) implements MetaTask {}

  record Wake() implements MetaTask {}
}
