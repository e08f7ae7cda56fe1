package io.rutile.server.resolvedts;

import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import java.util.concurrent.CompletionStage;

/** Sends CheckLeader requests to other stores. */
@FunctionalInterface
public interface LeaderChecks {
  /** Asks a store which of the leaders its peers follow; times out after a few seconds. */
  CompletionStage<CheckLeaderResponse> ask(long storeId, CheckLeaderRequest request);
}
