package io.rutile.client.internal.watch;

import io.rutile.proto.cdcpb.Event.Row;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The interface through which a watch uses the cluster's CDC feeds. All keys are request keys, and
 * an empty end key means no upper bound. Methods are called on the watch thread, which also runs
 * the listeners; futures complete on any thread. A call that times out can be retried, and any
 * other failure is permanent.
 */
public interface Feeds {
  /** Returns the region of a key. */
  CompletableFuture<Leader> locate(byte[] key);

  /** Returns the GC safe point, as read from PD after this call. */
  CompletableFuture<Long> safePoint();

  /** Completes when the next attempt is due, given the number of consecutive failures. */
  CompletableFuture<Void> pause(int failures);

  /** A region, in one epoch, on the store that is believed to lead it. */
  interface Leader {
    long regionId();

    long version();

    byte[] start();

    byte[] end();

    /**
     * Subscribes to the changes in [start, end) after {@code checkpointTs}.
     *
     * @param requestId the CDC request ID, which must not have been used with this region before
     */
    Feed subscribe(long requestId, byte[] start, byte[] end, long checkpointTs, Listener listener);
  }

  /** One subscription. */
  interface Feed {
    /** Asks the store to advance the resolved ts to this timestamp soon, if it supports that. */
    void requestResolvedTs(long timestamp);

    /** Resolves abandoned locks that may be holding back the resolved ts. */
    CompletableFuture<?> resolveAbandonedLocks();

    /** Returns whether the region is now known to have a different leader. Sends no request. */
    boolean hasLeaderChanged();

    /** Ends the subscription. The listener gets no further events. */
    void cancel();
  }

  /** Receives the events of one subscription. */
  interface Listener {
    void onRows(List<Row> rows);

    void onResolved(long timestamp);

    /**
     * Called when the subscription has ended.
     *
     * @param retryCheck starts a check that fails if resubscribing cannot succeed
     */
    void onEnded(Supplier<CompletableFuture<Void>> retryCheck);
  }
}
