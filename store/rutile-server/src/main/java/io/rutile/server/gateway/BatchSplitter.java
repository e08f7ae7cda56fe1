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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits a client's {@code BatchCommands} stream into one stream for each store. client-go shares
 * streams by address, so even one frame can name several stores.
 *
 * <p>One store must not hold up the requests for the others. So a slow store gets a queue, up to
 * its share of the quota, instead of pausing the client. And when a store's stream breaks, only its
 * own requests fail: those in flight with an empty item, which is how stores report an unknown
 * outcome, and those still queued with a region error.
 *
 * <p>Owned by the event loop.
 */
final class BatchSplitter extends ServerCall.Listener<byte[]> {
  private static final Logger LOG = LoggerFactory.getLogger(BatchSplitter.class);
  private static final LogThrottle WARNINGS =
      new LogThrottle(Clock.system(), Duration.ofSeconds(1));

  /** The memory overhead of tracking a request until it is answered. */
  private static final int ITEM_BYTES = 128;

  private static final int FRAME_BYTES = 256 << 10;
  private static final int FRAME_ITEMS = 128;

  /** Statuses that are passed on to the client, since a new stream would fail in the same way. */
  private static final Set<Status.Code> FINAL =
      Set.of(
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED,
          Status.Code.INVALID_ARGUMENT,
          Status.Code.OUT_OF_RANGE);

  private static final Error NO_STORE = Error.newBuilder().setMessage(StoreCalls.NO_STORE).build();
  private static final Error BUSY = Messages.busy(StoreCalls.FULL);

  private final ServerCall<byte[], byte[]> call;
  private final Metadata headers;
  private final Topology topology;
  private final MemoryQuota quota;
  private final Executor loop;
  private final Thread loopThread = Thread.currentThread();
  private final Map<Long, Branch> branches = new HashMap<>();
  private final BatchCommandsResponse.Builder ownAnswers = BatchCommandsResponse.newBuilder();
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
    sendOwnAnswers();
    paused = true;
    resume();
  }

  private void route(BatchItem item) {
    if (item.stub() != null) {
      long bytes = item.stub().excessiveBytes();
      answer(item.id(), item.refusal(bytes == 0 ? BUSY : Messages.tooLarge(bytes)));
      return;
    }
    if (item.storeId() == 0) {
      answer(item.id(), item.refusal(NO_STORE));
      return;
    }
    Backend store = topology.store(item.storeId());
    Branch branch = branches.get(item.storeId());
    if (store == null) {
      refuseUnsent(item);
      if (branch != null) {
        branch.refuseQueued();
      }
      return;
    }
    if (branch == null) {
      branch = new Branch(store);
      branches.put(item.storeId(), branch);
    }
    branch.offer(item);
  }

  private void refuseUnsent(BatchItem item) {
    answer(item.id(), item.refusal(Messages.notLeader(topology.unreachable(item.storeId()))));
  }

  private void answer(long id, Response response) {
    if (ownAnswers.addRequestIds(id).addResponses(response).getResponsesCount() == FRAME_ITEMS) {
      sendOwnAnswers();
    }
  }

  private void sendOwnAnswers() {
    if (ownAnswers.getResponsesCount() > 0) {
      call.sendMessage(ownAnswers.build().toByteArray());
      ownAnswers.clear();
    }
  }

  /** Requests are read only while the client reads its responses. */
  private void resume() {
    if (paused && call.isReady()) {
      paused = false;
      call.request(1);
    }
  }

  @Override
  public void onReady() {
    resume();
    // Run these as separate tasks, since a branch may deliver its last response immediately and end
    // the stream.
    branches.values().forEach(branch -> loop.execute(branch.proxy::onReady));
  }

  @Override
  public void onHalfClose() {
    halfClosed = true;
    closeIfAnswered();
  }

  private void closeIfAnswered() {
    if (halfClosed && branches.values().stream().allMatch(Branch::isIdle)) {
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
    List.copyOf(branches.values()).forEach(Branch::discard);
  }

  /**
   * The part of the client's stream that goes to one store, presented to {@code CallProxy} as a
   * separate call. The proxy requests a frame only once it is connected, and may call this object
   * from any thread.
   */
  private final class Branch extends SimpleForwardingServerCall<byte[], byte[]> {
    private final Backend store;
    private final Deque<BatchItem> queued = new ArrayDeque<>();
    private final Set<Long> inFlight = new HashSet<>();
    private final ServerCall.Listener<byte[]> proxy;
    private long heldBytes;
    private boolean frameWanted;
    private volatile boolean broken;

    Branch(Backend store) {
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
      long bytes = ITEM_BYTES + (long) item.encoded().size();
      if (!MemoryQuota.fitsFairShare(
          store.heldBytes, bytes, quota.limitBytes() - quota.usedBytes())) {
        answer(item.id(), item.refusal(BUSY));
        return;
      }
      hold(bytes);
      if (frameWanted && queued.isEmpty()) {
        loop.execute(this::flush); // Deferred, to batch with the other frames of this socket read.
      }
      queued.add(item);
    }

    private void hold(long bytes) {
      heldBytes += bytes;
      store.heldBytes += bytes;
      quota.charge(bytes);
    }

    @Override
    public void request(int frames) {
      loop.execute(() -> {
        frameWanted = true;
        flush();
      });
    }

    private void flush() {
      if (broken || !frameWanted || queued.isEmpty()) {
        return;
      }
      List<BatchItem> items = new ArrayList<>();
      long bytes = 0;
      while (bytes < FRAME_BYTES && items.size() < FRAME_ITEMS && !queued.isEmpty()) {
        BatchItem item = queued.remove();
        items.add(item);
        bytes += item.encoded().size() + (inFlight.add(item.id()) ? 0 : ITEM_BYTES);
      }
      hold(-bytes); // The proxy counts these bytes as network buffers from here on.
      frameWanted = false;
      proxy.onMessage(BatchItem.join(items));
    }

    @Override
    public void sendHeaders(Metadata ofStore) {}

    /**
     * Sends inline where possible, because the proxy then checks whether the client is still ready.
     */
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
        hold((long) (inFlight.size() - before) * ITEM_BYTES);
        call.sendMessage(frame);
        closeIfAnswered();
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
      if (FINAL.contains(status.getCode())) {
        // The status says nothing about the requests for other stores.
        discard();
        List.copyOf(branches.values()).forEach(Branch::fail);
        BatchSplitter.this.close(status);
        return;
      }
      if (!inFlight.isEmpty() && WARNINGS.record() > 0) {
        LOG.atWarn()
            .addKeyValue("store_id", store.target.storeId())
            .addKeyValue("in_flight", inFlight.size())
            .log("stream to store ended with {}: {}", status.getCode(), status.getDescription());
      }
      fail();
      closeIfAnswered();
    }

    void refuseQueued() {
      for (BatchItem item = queued.poll(); item != null; item = queued.poll()) {
        hold(-ITEM_BYTES - item.encoded().size());
        refuseUnsent(item);
      }
    }

    private void fail() {
      refuseQueued();
      inFlight.forEach(id -> answer(id, Response.getDefaultInstance()));
      sendOwnAnswers();
      discard();
    }

    void discard() {
      broken = true;
      branches.remove(store.target.storeId());
      queued.clear();
      inFlight.clear();
      hold(-heldBytes);
      proxy.onCancel();
    }
  }
}
