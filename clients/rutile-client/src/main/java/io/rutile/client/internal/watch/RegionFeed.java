package io.rutile.client.internal.watch;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event.Row;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One CDC subscription to a region, on a {@link StoreStream}. When the subscription ends, this
 * class updates the region cache and decides whether it can be retried. Owned by the watch thread.
 */
final class RegionFeed implements Feeds.Feed, StoreStream.Receiver {
  private static final Duration RESOLVE_LOCKS_TIMEOUT = Duration.ofSeconds(10);

  /** The region, stream and key range of a subscription. The bounds are request keys. */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  record Target(Route route, StoreStream stream, long requestId, byte[] start, byte[] end) {}

  private final Target target;
  private final Route route;
  private final Router router;
  private final AbandonedLocks locks;
  private final Feeds.Listener listener;
  private final Supplier<StoreStream> streamFactory;
  private boolean cancelled;
  private int resolveAttempts;

  /**
   * @param streamFactory opens another stream to the same store
   */
  RegionFeed(
      Target target,
      Router router,
      AbandonedLocks locks,
      Feeds.Listener listener,
      Supplier<StoreStream> streamFactory) {
    this.target = target;
    this.route = target.route();
    this.router = router;
    this.locks = locks;
    this.listener = listener;
    this.streamFactory = streamFactory;
  }

  void register(long checkpointTs) {
    target.stream()
        .register(
            requestForRange()
                .setRegionId(route.meta().getId())
                .setRegionEpoch(route.meta().getRegionEpoch())
                .setCheckpointTs(checkpointTs),
            this);
  }

  private ChangeDataRequest.Builder requestForRange() {
    Keyspace keyspace = router.keyspace();
    return ChangeDataRequest.newBuilder()
        .setRequestId(target.requestId())
        .setStartKey(unsafeWrap(keyspace.toRegionKey(target.start())))
        .setEndKey(
            target.end().length == 0
                ? ByteString.EMPTY
                : unsafeWrap(keyspace.toRegionKey(target.end())));
  }

  @Override
  public void requestResolvedTs(long timestamp) {
    target.stream().requestResolvedTs(target.requestId(), timestamp);
  }

  /**
   * Resolves abandoned locks. The lock scan also finds the new leader if this one is frozen or
   * partitioned.
   */
  @Override
  public CompletableFuture<?> resolveAbandonedLocks() {
    byte[] start = target.start();
    byte[] end = target.end();
    if (resolveAttempts++ % 2 == 1) {
      // A store may compute one resolved ts for the whole region, so any lock in the region can
      // hold it back.
      byte[] first = router.keyspace().toRequestKey(Bytes.EMPTY);
      start = Bytes.compare(route.start(), first) > 0 ? route.start() : first;
      end = Bytes.smallerEnd(route.end(), router.keyspace().toRequestEndKey(Bytes.EMPTY));
    }
    return locks.resolve(start, end, router.backoff(RESOLVE_LOCKS_TIMEOUT));
  }

  @Override
  public boolean hasLeaderChanged() {
    Route current = router.regions().cached(target.start());
    return current != null
        && (current.meta().getId() != route.meta().getId()
            || current.leader().getStoreId() != route.leader().getStoreId());
  }

  @Override
  public void cancel() {
    cancelled = true;
    target.stream().deregister(target.requestId(), route.meta().getId());
  }

  @Override
  public void onRows(List<Row> rows) {
    listener.onRows(rows);
  }

  @Override
  public void onResolved(long timestamp) {
    listener.onResolved(timestamp);
  }

  @Override
  public void onError(Error error) {
    if (error.hasCompatibility()) {
      // The protocol has no error for incomplete history, so Rutile reuses the compatibility error.
      String text = error.getCompatibility().getRequiredVersion();
      if (text.startsWith("missed changes")) {
        fail(
            Kind.MISSED_CHANGES,
            text + "; read the rows again and watch from the timestamp of that read");
      } else {
        fail(
            text.contains("GC safe point") ? Kind.SNAPSHOT_TOO_OLD : Kind.REJECTED,
            "the store rejected the watch: " + text);
      }
    } else if (error.hasClusterIdMismatch()) {
      // A store of another cluster has taken over the address.
      router.regions().markUnreachable(route);
      retry();
    } else if (error.hasRegionNotFound()) {
      router.regions().invalidate(route);
      retry();
    } else {
      correctRoute(error);
      retry();
    }
  }

  /**
   * Updates the region cache after NotLeader or EpochNotMatch. Other errors, such as congestion,
   * leave the route valid.
   */
  private void correctRoute(Error error) {
    if (error.hasNotLeader() || error.hasEpochNotMatch()) {
      var regionError = io.rutile.proto.errorpb.Error.newBuilder();
      if (error.hasNotLeader()) {
        regionError.setNotLeader(error.getNotLeader());
      } else {
        regionError.setEpochNotMatch(error.getEpochNotMatch());
      }
      // The returned backoff is ignored, because the watch has its own.
      router.onRegionError(route, regionError.build(), router.backoff(RESOLVE_LOCKS_TIMEOUT));
    }
  }

  @Override
  public void onStreamClosed(Status status) {
    if (cancelled) {
      return;
    }
    switch (status.getCode()) {
      case UNIMPLEMENTED ->
          fail(Kind.REJECTED, "the store does not serve EventFeedV2, which a watch needs");
      case PERMISSION_DENIED -> listener.onEnded(this::checkPermission);
      default -> {
        router.regions().markUnreachable(route);
        retry();
      }
    }
  }

  /**
   * Fails if this range is not permitted. A permission error for one range closes the stream that
   * all watches share. To find out whether this range was the cause, requests it on a separate
   * stream, using the nonexistent region 0.
   */
  private CompletableFuture<Void> checkPermission() {
    CompletableFuture<Void> result = new CompletableFuture<>();
    StoreStream stream = streamFactory.get();
    stream.register(
        requestForRange(),
        new StoreStream.Receiver() {
          @Override
          public void onRows(List<Row> rows) {}

          @Override
          public void onResolved(long timestamp) {}

          @Override
          public void onError(Error regionNotFound) {
            stream.closeIfUnused();
            result.complete(null);
          }

          @Override
          public void onStreamClosed(Status status) {
            if (status.getCode() == Status.Code.PERMISSION_DENIED) {
              result.completeExceptionally(
                  new RequestException(
                      Kind.PERMISSION_DENIED, String.valueOf(status.getDescription())));
            } else {
              result.complete(null);
            }
          }
        });
    return result;
  }

  private void retry() {
    listener.onEnded(() -> CompletableFuture.completedFuture(null));
  }

  private void fail(Kind kind, String message) {
    listener.onEnded(() -> CompletableFuture.failedFuture(new RequestException(kind, message)));
  }
}
