package io.rutile.server.gateway;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.LogThrottle;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits a client's {@code BatchCommands} stream into one stream for each store. client-go shares
 * streams by address, so behind the gateway even one frame (gRPC message) can have requests for
 * several stores.
 *
 * <p>One store must not delay the requests for the others. So requests for a slow store are queued,
 * up to that store's share of the memory quota, instead of pausing the client. And when a store's
 * stream breaks, only that store's requests fail. Requests in flight get an empty response, which
 * is how stores report an unknown outcome. Requests that are still queued, or whose stream the
 * store refused, get a region error.
 *
 * <p>Owned by the event loop.
 */
final class BatchSplitter extends ServerCall.Listener<byte[]> {
  private static final Logger LOG = LoggerFactory.getLogger(BatchSplitter.class);
  private static final LogThrottle WARNINGS =
      new LogThrottle(Clock.system(), Duration.ofSeconds(1));

  /** The memory overhead of tracking a request until it is answered. */
  private static final int ITEM_OVERHEAD_BYTES = 128;

  private static final int MAX_FRAME_BYTES = 256 << 10;
  private static final int MAX_FRAME_ITEMS = 128;

  /** Statuses that are passed on to the client, since a new stream would fail in the same way. */
  private static final Set<Status.Code> FATAL_CODES =
      Set.of(
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED,
          Status.Code.INVALID_ARGUMENT,
          Status.Code.OUT_OF_RANGE);

  private static final Error NO_STORE =
      Error.newBuilder().setMessage(StoreCalls.NO_STORE_MESSAGE).build();
  private static final Error BUSY = Messages.busy(StoreCalls.QUOTA_EXCEEDED_MESSAGE);

  private final ServerCall<byte[], byte[]> call;
  private final Metadata headers;
  private final Topology topology;
  private final MemoryQuota quota;
  private final Executor loop;
  private final Thread loopThread = Thread.currentThread();
  private final Map<Long, Upstream> upstreams = new HashMap<>();
  private final BatchCommandsResponse.Builder localResponses = BatchCommandsResponse.newBuilder();
  private boolean paused;
  private boolean halfClosed;
  private boolean ended;

  BatchSplitter(
      ServerCall<byte[], byte[]> call,
      Metadata headers,
      Topology topology,
      MemoryQuota quota,
      Executor loop) {
    this.call = call;
    this.headers = headers;
    this.topology = topology;
    this.quota = quota;
    this.loop = loop;
  }

  BatchSplitter start() {
    call.sendHeaders(new Metadata());
    call.request(1);
    return this;
  }

  @Override
  public void onMessage(byte[] frame) {
    if (ended) {
      return;
    }
    try {
      BatchItem.split(frame).forEach(this::route);
    } catch (IOException e) {
      close(Status.INTERNAL.withDescription("invalid BatchCommands message: " + e.getMessage()));
      return;
    }
    sendLocalResponses();
    paused = true;
    resume();
  }

  private void route(BatchItem item) {
    if (item.stub() != null) {
      long bytes = item.stub().excessiveBytes();
      respond(item.id(), item.errorResponse(bytes == 0 ? BUSY : Messages.tooLarge(bytes)));
      return;
    }
    if (item.storeId() == 0) {
      respond(item.id(), item.errorResponse(NO_STORE));
      return;
    }
    Backend store = topology.store(item.storeId());
    Upstream upstream = upstreams.get(item.storeId());
    if (store == null) {
      rejectUnsent(item);
      if (upstream != null) {
        upstream.rejectQueued();
      }
      return;
    }
    if (upstream == null) {
      upstream = new Upstream(store);
      upstreams.put(item.storeId(), upstream);
    }
    upstream.offer(item);
  }

  private void rejectUnsent(BatchItem item) {
    respond(item.id(), item.errorResponse(unreachable(item.storeId())));
  }

  private Error unreachable(long storeId) {
    return Messages.notLeader(topology.unreachableMessage(storeId));
  }

  private void respond(long id, Response response) {
    if (localResponses.addRequestIds(id).addResponses(response).getResponsesCount()
        == MAX_FRAME_ITEMS) {
      sendLocalResponses();
    }
  }

  private void sendLocalResponses() {
    if (localResponses.getResponsesCount() > 0) {
      call.sendMessage(localResponses.build().toByteArray());
      localResponses.clear();
    }
  }

  /** Requests the next frame, but only while the client is reading its responses. */
  private void resume() {
    if (paused && call.isReady()) {
      paused = false;
      call.request(1);
    }
  }

  @Override
  public void onReady() {
    resume();
    // Run these as separate tasks, since an upstream may deliver its last response immediately and
    // end the stream.
    upstreams.values().forEach(upstream -> loop.execute(upstream.proxy::onReady));
  }

  @Override
  public void onHalfClose() {
    halfClosed = true;
    closeIfDrained();
  }

  private void closeIfDrained() {
    if (halfClosed && upstreams.values().stream().allMatch(Upstream::isIdle)) {
      close(Status.OK);
    }
  }

  private void close(Status status) {
    if (!ended) {
      call.close(status, new Metadata());
      onCancel();
    }
  }

  @Override
  public void onComplete() {
    onCancel();
  }

  @Override
  public void onCancel() {
    ended = true;
    List.copyOf(upstreams.values()).forEach(Upstream::discard);
  }

  /**
   * The part of the client's stream that goes to one store, presented to {@code CallProxy} as a
   * separate call. The proxy requests a frame only once it is connected, and may call this object
   * from any thread.
   */
  private final class Upstream extends SimpleForwardingServerCall<byte[], byte[]> {
    private final Backend store;
    private final Deque<BatchItem> queued = new ArrayDeque<>();

    /** The command of each request in flight, by request ID. */
    private final Map<Long, Integer> inFlight = new HashMap<>();

    private final ServerCall.Listener<byte[]> proxy;
    private long usedBytes;
    private boolean frameRequested;
    private volatile boolean broken;

    Upstream(Backend store) {
      super(call);
      this.store = store;
      Metadata copy = new Metadata();
      copy.merge(headers);
      this.proxy = store.forward(this, copy);
    }

    boolean isIdle() {
      return queued.isEmpty() && inFlight.isEmpty();
    }

    void offer(BatchItem item) {
      long bytes = ITEM_OVERHEAD_BYTES + (long) item.encoded().size();
      if (!MemoryQuota.fitsFairShare(
          store.usedBytes, bytes, quota.limitBytes() - quota.usedBytes())) {
        respond(item.id(), item.errorResponse(BUSY));
        return;
      }
      chargeQuota(bytes);
      if (frameRequested && queued.isEmpty()) {
        loop.execute(this::flush); // Deferred, to batch with the other frames of this socket read.
      }
      queued.add(item);
    }

    private void chargeQuota(long bytes) {
      usedBytes += bytes;
      store.usedBytes += bytes;
      quota.charge(bytes);
    }

    @Override
    public void request(int frames) {
      loop.execute(() -> {
        frameRequested = true;
        flush();
      });
    }

    private void flush() {
      if (broken || !frameRequested || queued.isEmpty()) {
        return;
      }
      List<BatchItem> items = new ArrayList<>();
      long bytes = 0;
      while (bytes < MAX_FRAME_BYTES && items.size() < MAX_FRAME_ITEMS && !queued.isEmpty()) {
        BatchItem item = queued.remove();
        items.add(item);
        boolean isDuplicate = inFlight.put(item.id(), item.command()) != null;
        bytes += item.encoded().size() + (isDuplicate ? ITEM_OVERHEAD_BYTES : 0);
      }
      chargeQuota(-bytes); // The proxy counts these bytes as network buffers from here on.
      frameRequested = false;
      proxy.onMessage(BatchItem.join(items));
    }

    @Override
    public void sendHeaders(Metadata storeHeaders) {}

    /** Sends inline where possible, as the proxy then checks whether the client is still ready. */
    @Override
    public void sendMessage(byte[] frame) {
      if (!Thread.currentThread().equals(loopThread)) {
        loop.execute(() -> sendMessage(frame));
      } else if (!ended) {
        int before = inFlight.size();
        try {
          BatchItem.ids(frame).forEach(inFlight::remove);
        } catch (IOException e) {
          throw new UncheckedIOException(e); // gRPC cancels the store's stream.
        }
        chargeQuota((long) (inFlight.size() - before) * ITEM_OVERHEAD_BYTES);
        call.sendMessage(frame);
        closeIfDrained();
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      broken = true;
      loop.execute(() -> onBroken(status));
    }

    private void onBroken(Status status) {
      if (ended) {
        return;
      }
      if (FATAL_CODES.contains(status.getCode())) {
        // The status says nothing about the requests for other stores.
        discard();
        List.copyOf(upstreams.values()).forEach(Upstream::fail);
        BatchSplitter.this.close(status);
        return;
      }
      if (Backend.wasNotDelivered(status)) {
        Error error = unreachable(store.target.storeId());
        inFlight.forEach((id, command) -> respond(id, BatchItem.errorResponse(command, error)));
        inFlight.clear();
      }
      if (!inFlight.isEmpty() && WARNINGS.record() > 0) {
        LOG.atWarn()
            .addKeyValue("store_id", store.target.storeId())
            .addKeyValue("in_flight", inFlight.size())
            .log("stream to store ended with {}: {}", status.getCode(), status.getDescription());
      }
      fail();
      closeIfDrained();
    }

    void rejectQueued() {
      for (BatchItem item = queued.poll(); item != null; item = queued.poll()) {
        chargeQuota(-ITEM_OVERHEAD_BYTES - item.encoded().size());
        rejectUnsent(item);
      }
    }

    private void fail() {
      rejectQueued();
      inFlight.keySet().forEach(id -> respond(id, Response.getDefaultInstance()));
      sendLocalResponses();
      discard();
    }

    void discard() {
      broken = true;
      upstreams.remove(store.target.storeId());
      queued.clear();
      inFlight.clear();
      chargeQuota(-usedBytes);
      proxy.onCancel();
    }
  }
}
