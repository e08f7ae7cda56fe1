package io.rutile.server.resolvedts;

import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import java.util.concurrent.CompletionStage;

/** Sends CheckLeader requests to other stores. */
@FunctionalInterface
public interface CheckLeaderClient {
  /** Asks a store whether its peers still follow these leaders. Times out after a few seconds. */
  CompletionStage<CheckLeaderResponse> checkLeader(long storeId, CheckLeaderRequest request);
}
