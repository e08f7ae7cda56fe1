package io.rutile.meta.etcd;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.meta.KeyRanges;
import io.rutile.meta.WatchHandle;
import io.rutile.meta.WatchListener;
import io.rutile.meta.WatchSpec;
import io.rutile.proto.etcdserverpb.WatchCreateRequest;
import io.rutile.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.proto.etcdserverpb.WatchResponse;
import io.rutile.proto.mvccpb.Event;
import io.rutile.rpc.server.ResponseQueue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The watches of one client stream. A watch is acknowledged first, then registered from the
 * revision after the one in the acknowledgement, so that it misses no event.
 *
 * <p>Events arrive on the watch thread, and requests on gRPC's. Responses queue here until the
 * stream is writable. A client that is too slow loses its stream, and resumes from the last
 * revision it saw. State is guarded by {@code this}; nothing blocks under the lock.
 */
final class WatchStream implements StreamObserver<WatchRequest> {
  private static final Status TOO_SLOW =
      Status.UNAVAILABLE.withDescription(
          "etcdserver: the watcher has fallen behind; resume the watch");

  /** The interval of progress notifications to an idle watch that asked for them, as in etcd. */
  private static final long PROGRESS_INTERVAL_NANOS = 600_000_000_000L;

  /** The watch ID that means all watches of the stream. */
  private static final long ALL_WATCHES = -1;

  /** Further progress requests share the responses to the pending ones. */
  private static final int MAX_PENDING_PROGRESS = 64;

  /** The heap overhead of a watch, excluding its keys. */
  private static final long WATCH_OVERHEAD_BYTES = 512;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private final EtcdNode node;
  private final Timers timers;
  private final WatchQuota quota;
  private final Object connection;
  private final Map<Long, Watch> watches = new HashMap<>();
  private final ResponseQueue<WatchResponse> queue;
  private long nextId;
  private int pendingProgress;
  private boolean ended;

  WatchStream(
      EtcdNode node,
      Timers timers,
      WatchQuota quota,
      Object connection,
      ServerCallStreamObserver<WatchResponse> out) {
    this.node = node;
    this.timers = timers;
    this.quota = quota;
    this.connection = connection;
    this.queue = new ResponseQueue<>(out, TOO_SLOW);
    queue.whenClosed(this::end);
  }

  @Override
  public void onNext(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(request.getCreateRequest());
      case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> sendProgress(ALL_WATCHES);
      case REQUESTUNION_NOT_SET -> {}
    }
  }

  private synchronized void create(WatchCreateRequest request) {
    if (ended) {
      return;
    }
    long id = request.getWatchId();
    if (id == 0) {
      while (watches.containsKey(nextId)) {
        nextId++;
      }
      id = nextId++;
    } else if (watches.containsKey(id)) {
      rejectCreate("mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    ByteString key = request.getKey().isEmpty() ? ZERO : request.getKey();
    ByteString end = request.getRangeEnd();
    if (!end.isEmpty() && !KeyRanges.isUnbounded(end) && KeyRanges.ORDER.compare(key, end) >= 0) {
      rejectCreate("mvcc: watcher range is empty");
      return;
    }
    long bytes = WATCH_OVERHEAD_BYTES + request.getSerializedSize();
    if (!quota.tryAcquire(connection, bytes)) {
      rejectCreate("etcdserver: too many watches; cancel some, or increase PD's heap");
      return;
    }
    Watch watch = new Watch(id, bytes, request);
    watches.put(id, watch);
    long currentRevision = node.store().revision();
    send(response(id, currentRevision).setCreated(true));
    if (ended) {
      return;
    }
    long from = request.getStartRevision() > 0 ? request.getStartRevision() : currentRevision + 1;
    watch.handle = node.store().watch(new WatchSpec(key, end, from, request.getPrevKv()), watch);
    if (request.getProgressNotify()) {
      watch.scheduleProgress();
    }
  }

  /** Rejects a watch as etcd does: one response, both created and canceled, with watch ID -1. */
  private void rejectCreate(String reason) {
    send(
        response(ALL_WATCHES, node.store().revision())
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(reason));
  }

  private WatchResponse.Builder response(long id, long revision) {
    return WatchResponse.newBuilder().setHeader(node.header(revision)).setWatchId(id);
  }

  private synchronized void cancel(long id) {
    Watch watch = watches.remove(id);
    if (watch != null) {
      watch.stop();
      send(response(id, node.store().revision()).setCanceled(true));
    }
  }

  /** Sends progress from the watch thread, so that it follows all events up to its revision. */
  private synchronized void sendProgress(long id) {
    if (id == ALL_WATCHES && pendingProgress >= MAX_PENDING_PROGRESS) {
      return;
    }
    pendingProgress++;
    Async.thenAccept(
        node.store().deliveredRevision(),
        revision -> {
          synchronized (this) {
            pendingProgress--;
            if (id == ALL_WATCHES || watches.containsKey(id)) {
              send(response(id, revision));
            }
          }
        });
  }

  private synchronized void send(WatchResponse.Builder response) {
    if (!ended && !queue.offer(response.build())) {
      end();
    }
  }

  private synchronized void end() {
    ended = true;
    watches.values().forEach(Watch::stop);
    watches.clear();
  }

  @Override
  public void onError(Throwable cause) {
    end();
  }

  /** As in etcd, watches outlive a half-close and run until the client cancels the call. */
  @Override
  public void onCompleted() {}

  /** One watch; called by the watch thread. */
  private final class Watch implements WatchListener {
    private final long id;
    private final long bytes;
    private final boolean includePuts;
    private final boolean includeDeletes;
    private @Nullable WatchHandle handle;
    private Timers.@Nullable Timeout progressTimer;
    private boolean idle = true;

    Watch(long id, long bytes, WatchCreateRequest request) {
      this.id = id;
      this.bytes = bytes;
      this.includePuts = !request.getFiltersList().contains(FilterType.NOPUT);
      this.includeDeletes = !request.getFiltersList().contains(FilterType.NODELETE);
    }

    @Override
    public boolean onEvents(long revision, List<Event> events) {
      WatchResponse.Builder response = response(id, revision);
      for (Event event : events) {
        if (event.getType() == Event.EventType.PUT ? includePuts : includeDeletes) {
          response.addEvents(event);
        }
      }
      synchronized (WatchStream.this) {
        if (response.getEventsCount() > 0 && watches.get(id) == this) {
          idle = false;
          send(response);
        }
        return watches.get(id) == this;
      }
    }

    @Override
    public void onCompacted(long compactRevision) {
      synchronized (WatchStream.this) {
        if (watches.remove(id, this)) {
          stop();
          send(
              response(id, node.store().revision())
                  .setCanceled(true)
                  .setCompactRevision(compactRevision)
                  .setCancelReason("etcdserver: mvcc: required revision has been compacted"));
        }
      }
    }

    private void scheduleProgress() {
      progressTimer = timers.after(PROGRESS_INTERVAL_NANOS, this::onProgressTimer);
    }

    private void onProgressTimer() {
      synchronized (WatchStream.this) {
        if (watches.get(id) != this) {
          return;
        }
        if (idle) {
          sendProgress(id);
        }
        idle = true;
        scheduleProgress();
      }
    }

    private void stop() {
      quota.release(connection, bytes);
      if (handle != null) {
        handle.close();
      }
      if (progressTimer != null) {
        progressTimer.cancel();
      }
    }
  }
}
