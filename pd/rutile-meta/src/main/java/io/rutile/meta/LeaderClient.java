package io.rutile.meta;

import io.rutile.proto.pdmetapb.MemberRecord;
import java.util.concurrent.CompletionStage;

/** Sends a follower's requests to the leader. */
@FunctionalInterface
public interface LeaderClient {
  /** Asks the leader to store a member's name and URLs. Fails unless {@code leaderId} leads. */
  CompletionStage<Void> publish(long leaderId, MemberRecord member);
}
