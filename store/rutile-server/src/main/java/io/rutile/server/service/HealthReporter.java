package io.rutile.server.service;

import io.rutile.proto.kvrpcpb.HealthFeedback;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;

/**
 * Produces health feedback, which lets clients switch to other replicas before their requests time
 * out. Thread-safe.
 *
 * <p>Invariant: sequence numbers strictly increase, since a client ignores feedback that is not
 * newer than the last feedback it received.
 */
final class HealthReporter {
  private final long storeId;
  private final IntSupplier slowScore;
  private final AtomicLong sequence = new AtomicLong();

  /** The slow score ranges from 1 (healthy) to 100. */
  HealthReporter(long storeId, IntSupplier slowScore) {
    this.storeId = storeId;
    this.slowScore = slowScore;
  }

  HealthFeedback next() {
    return HealthFeedback.newBuilder()
        .setStoreId(storeId)
        .setFeedbackSeqNo(sequence.incrementAndGet())
        .setSlowScore(slowScore.getAsInt())
        .build();
  }
}
