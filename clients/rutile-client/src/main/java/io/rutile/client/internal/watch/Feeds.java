package io.rutile.client.internal.watch;

import io.rutile.proto.cdcpb.Event.Row;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The cluster's change feeds as a watch sees them. All keys are request keys, and an empty end is
 * no bound. Called on the watch thread, which also runs the listeners; futures complete on any. A
 * future that fails with a timeout is worth repeating, and any other failure is final.
 */
public interface Feeds {
  /** The region of a key. */
  CompletableFuture<Leader> locate(byte[] key);

  /** The GC safe point, as read from PD after this call. */
  CompletableFuture<Long> safePoint();

  /** Completes when it is time to try again after so many consecutive failures. */
  CompletableFuture<Void> pause(int failures);

  /** A region, in one epoch, on the store that is believed to lead it. */
  interface Leader {
    long regionId();

    long version();

    byte[] start();

    byte[] end();

    /**
     * @param requestId must not have been used with this region before
     */
    Feed subscribe(long requestId, byte[] start, byte[] end, long checkpointTs, Listener listener);
  }

  /** One subscription. */
  interface Feed {
    /** Asks the store to advance the resolved ts to this timestamp soon, if it supports that. */
    void hurry(long timestamp);

    /** Tries to get the resolved ts moving again, by resolving abandoned locks. */
    CompletableFuture<?> unblock();

    /** Whether the region is by now known to be led elsewhere. Makes no request. */
    boolean hasMoved();

    /** Ends the subscription. The listener gets no further events. */
    void cancel();
  }

  /** Gets the events of one subscription. */
  interface Listener {
    void onRows(List<Row> rows);

    void onResolved(long timestamp);

    /**
     * The subscription is over.
     *
     * @param verdict fails if subscribing again is futile
     */
    void onEnded(Supplier<CompletableFuture<Void>> verdict);
  }
}
