package io.rutile.server.service;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetHealthFeedbackResponse;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.tikvpb.BatchCommandsEmptyRequest;
import io.rutile.proto.tikvpb.BatchCommandsEmptyResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.rpc.access.AccessDeniedException;
import io.rutile.rpc.access.Caller;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.server.DirectStream;
import io.rutile.server.access.TenantKeys;
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.raw.RawPoint;
import io.rutile.txn.raw.RawPut;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.storage.BatchSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The read side of one BatchCommands stream, which multiplexes independent requests. Each gRPC
 * message, called a frame here, carries a batch of requests, called items. Each response carries
 * its request's ID, and responses may be sent in any order.
 *
 * <p>A frame's point gets are submitted together, so that the gets for one region can share a
 * snapshot and a task. Its plain raw puts are also submitted together, so that they can share a
 * write. Other requests are served individually. A stream with {@value #MAX_IN_FLIGHT} requests in
 * flight is not read until half of them have completed. Reading also pauses while the connection
 * has too many bytes of unsent responses.
 *
 * <p>A frame counts against the {@link MemoryQuota} until all its items have a response. If the
 * frame does not fit, its items are rejected with ServerIsBusy, but the stream stays open for the
 * unrelated requests that share it.
 *
 * <p>A tenant's items pass the same access control filter as the corresponding RPCs, and are denied
 * individually.
 *
 * <p>Threads: the transport calls {@link #onNext} from one thread at a time and is never blocked;
 * responses come from any thread and leave through the {@link BatchWriter}.
 *
 * <p>Loops over a frame's items are in small methods of their own. The JIT then compiles the path
 * from the frame to the socket once, instead of once for each loop in it, and a new server warms up
 * sooner.
 *
 * <p>Invariant: each request ID of a frame gets exactly one response, unless the stream ends.
 */
final class BatchCommandsStream implements StreamObserver<BatchFrame> {
  private static final Logger LOG = LoggerFactory.getLogger(BatchCommandsStream.class);

  /** The number of requests in flight at which reading pauses. */
  static final int MAX_IN_FLIGHT = 1 << 15;

  private static final long MAX_DELAY_MILLIS = 60_000;

  /** The memory charged for a queued error response. */
  private static final long ERROR_RESPONSE_BYTES = 512;

  private final ServerCallStreamObserver<BatchResponse> call;
  private final Storage storage;
  private final Commands commands;
  private final ServiceContext context;
  private final BatchWriter writer;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicBoolean paused = new AtomicBoolean();
  private final Runnable unregister;
  private final @Nullable Caller caller = Caller.ofCurrentStream();

  private final @Nullable DirectStream direct = DirectStream.ofCurrentCall();
  private final JavaClients javaClients = JavaClients.ofCurrentCall();

  private volatile boolean halfClosed;
  private boolean failed;

  BatchCommandsStream(
      ServerCallStreamObserver<BatchResponse> call,
      Storage storage,
      Commands commands,
      ServiceContext context) {
    this.call = call;
    this.storage = storage;
    this.commands = commands;
    this.context = context;
    this.writer = new BatchWriter(call, direct, context, this::onWritten);
    call.disableAutoRequest();
    call.request(1);
    this.unregister = context.streams().add(this::end);
    if (direct != null) {
      direct.setReceiver(this::receive);
    }
  }

  /** Stops reading, and ends the stream once all requests in flight are answered. */
  private void end() {
    halfClosed = true;
    completeWhenAnswered();
  }

  @Override
  public void onNext(BatchFrame frame) {
    if (failed) {
      return;
    }
    dispatch(frame);
    if (!failed) {
      requestNext();
    }
    if (direct != null) {
      direct.onDelivered();
    }
  }

  /** Receives a frame directly. Backpressure and malformed frames are still left to gRPC. */
  private boolean receive(byte[] message) {
    if (failed || halfClosed || paused.get() || !hasCapacity(MAX_IN_FLIGHT / 2)) {
      return false;
    }
    try {
      dispatch(BatchFrame.decode(message, context.memory().messageLimitBytes()));
    } catch (IOException e) {
      return false;
    } catch (RuntimeException e) {
      LOG.error("failed to serve a BatchCommands message", e);
      failed = true;
      writer.fail(Status.INTERNAL.withCause(e));
    }
    return true;
  }

  private void dispatch(BatchFrame frame) {
    int count = frame.count();
    inFlight.addAndGet(count);
    Frame task = new Frame(frame, context.clock().monotonicNanos());
    MemoryQuota memory = context.memory();
    task.admitted = memory.tryAcquire(task.memoryBytes);
    int rejectedCount = task.admitted ? frame.skippedCount() : count;
    if (rejectedCount == 0) {
      serveOrReject(task, count);
      return;
    }
    // Error responses take memory too. Charge it first, so that other event loops see it.
    memory.charge(rejectedCount * ERROR_RESPONSE_BYTES);
    try {
      if (mayQueue(rejectedCount)) {
        serveOrReject(task, count);
      } else {
        failed = true;
        writer.fail(Status.RESOURCE_EXHAUSTED.withDescription(memory.quotaExceededMessage()));
        memory.release(task.admitted ? task.memoryBytes : 0);
      }
    } finally {
      memory.release(rejectedCount * ERROR_RESPONSE_BYTES);
    }
  }

  /**
   * Whether the error responses may be queued. Above 1.5 times the quota, they are queued only for
   * a normal-sized batch from a client that keeps reading.
   */
  private boolean mayQueue(int rejectedCount) {
    return context.memory().usedBytes() / 3 <= context.memory().limitBytes() / 2
        || (rejectedCount <= BatchWriter.MAX_FRAME_ITEMS
            && (call.isReady() || !writer.isOverShare()));
  }

  private void serveOrReject(Frame task, int count) {
    if (task.admitted) {
      RequestScope.run(
          call::isCancelled,
          writer::isOverShare,
          context.inlineLoop().get(),
          () -> serve(task, count));
    } else {
      task.rejectAll(count, RegionErrors.serverIsBusy(context.memory().quotaExceededMessage()));
    }
    if (!failed) {
      context.metrics().recordRequestBatch(count);
    }
  }

  private void serve(Frame task, int count) {
    task.dispatchAll(count);
    if (!failed) {
      task.submitPointBatches();
    }
    task.onResponded(1);
  }

  @Override
  public void onError(Throwable failure) {
    // The call is cancelled: the writer's cancel handler drops what is left.
    unregister.run();
  }

  @Override
  public void onCompleted() {
    unregister.run();
    end();
  }

  private void requestNext() {
    if (halfClosed) {
      return;
    }
    if (hasCapacity(MAX_IN_FLIGHT)) {
      call.request(1);
      return;
    }
    paused.set(true);
    resumeWhenDrained();
  }

  private boolean hasCapacity(int maxInFlight) {
    return inFlight.get() < maxInFlight && !writer.isBacklogged();
  }

  private void onWritten(int count) {
    inFlight.addAndGet(-count);
    resumeWhenDrained();
    completeWhenAnswered();
  }

  private void resumeWhenDrained() {
    if (paused.get() && hasCapacity(MAX_IN_FLIGHT / 2) && paused.compareAndSet(true, false)) {
      call.request(1);
    }
  }

  private void completeWhenAnswered() {
    if (halfClosed && inFlight.get() == 0) {
      writer.complete();
    }
  }

  /** A frame being served. Used by the thread that read it; responses may come from any thread. */
  private final class Frame {
    private final BatchFrame frame;
    private final Thread eventLoop = Thread.currentThread();
    private final long beginNanos;
    private final long memoryBytes;
    private boolean admitted;
    private final Iterator<Request> otherRequests;

    /** Null unless the caller is limited to some keys. */
    private final @Nullable Caller tenant;

    /** The number of unanswered requests, plus one while they are being dispatched. */
    private final AtomicInteger outstanding = new AtomicInteger(1);

    private @Nullable PointBatch<GetRequest, GetResponse> gets;
    private @Nullable PointBatch<RawGet, RawGetResponse> rawGets;
    private @Nullable PointBatch<RawPut, RawPutResponse> rawPuts;

    Frame(BatchFrame frame, long beginNanos) {
      this.frame = frame;
      this.beginNanos = beginNanos;
      this.memoryBytes =
          context.memory().messageBytes(frame.encoded().length, frame.decodedBytes());
      this.otherRequests = frame.otherRequests().iterator();
      this.tenant = caller == null || caller.privileges().has(Right.ADMIN) ? null : caller;
    }

    /** Dispatches the items in order, up to the first one that ends the stream. */
    void dispatchAll(int count) {
      for (int i = 0; i < count && !failed; i++) {
        if (!rejectIfSkipped(i)) {
          dispatch(i);
        }
      }
    }

    /**
     * Rejects the item if it was not decoded: with ServerIsBusy if it would fit on its own,
     * otherwise as too large.
     */
    private boolean rejectIfSkipped(int index) {
      BatchFrame.Skipped skipped = frame.skipped(index);
      if (skipped == null) {
        return false;
      }
      MemoryQuota memory = context.memory();
      RegionErrorException error =
          skipped.excessiveBytes() > 0
              ? RegionErrors.requestTooLarge(memory.tooLargeMessage(skipped.excessiveBytes()))
              : RegionErrors.serverIsBusy(memory.quotaExceededMessage());
      Command<?, ?> command = commands.of(skipped.command());
      if (command == null) {
        writer.add(frame.id(index), Response.getDefaultInstance());
      } else {
        command.metrics().record(beginNanos, Context.getDefaultInstance(), error);
        writer.add(frame.id(index), command.errorItem(error));
      }
      return true;
    }

    /** Answers every data request of the frame with an error. */
    void rejectAll(int count, RegionErrorException busy) {
      for (int i = 0; i < count && !failed; i++) {
        if (rejectIfSkipped(i)) {
          continue;
        }
        RawPoint point = frame.point(i);
        Request item = point == null ? otherRequests.next() : Request.getDefaultInstance();
        Command<?, ?> command = commandOf(point, item);
        if (command != null) {
          command.metrics().record(beginNanos, Context.getDefaultInstance(), busy);
          writer.add(frame.id(i), command.errorItem(busy));
        } else {
          dispatch(frame.id(i), item);
        }
      }
    }

    private void dispatch(int index) {
      RawPoint point = frame.point(index);
      Request item = point == null ? otherRequests.next() : Request.getDefaultInstance();
      try {
        switch (point) {
          case null -> dispatch(frame.id(index), item);
          case RawGet get -> dispatch(frame.id(index), get);
          case RawPut put -> dispatch(frame.id(index), put);
        }
      } catch (AccessDeniedException e) {
        Command<?, ?> command = Objects.requireNonNull(commandOf(point, item));

        writer.add(frame.id(index), command.deniedItem(e));
      }
    }

    private @Nullable Command<?, ?> commandOf(@Nullable RawPoint point, Request item) {
      return switch (point) {
        case null -> commands.of(item.getCmdCase());
        case RawGet _ -> commands.rawGet;
        case RawPut _ -> commands.rawPut;
      };
    }

    private <Q extends Message> Q confine(Q request) {
      return tenant == null ? request : tenant.confine(request);
    }

    private void dispatch(long id, RawGet get) {
      if (tenant != null) {
        TenantKeys.readable(tenant).inColumnFamily(get.cf()).require(get.key());
      }
      if (checkContext(get.context())) {
        rawGets =
            rawGets == null
                ? newPointBatch(commands.rawGet, Response.RAWGET_FIELD_NUMBER)
                : rawGets;
        rawGets.add(id, get);
      }
    }

    private void dispatch(long id, RawPut put) {
      if (tenant != null) {
        TenantKeys.writable(tenant).inColumnFamily(put.cf()).require(put.key());
      }
      if (checkContext(put.context())) {
        rawPuts =
            rawPuts == null
                ? newPointBatch(commands.rawPut, Response.RAWPUT_FIELD_NUMBER)
                : rawPuts;
        rawPuts.add(id, put);
      }
    }

    private void dispatch(long id, Request item) {
      switch (item.getCmdCase()) {
        case GET -> {
          GetRequest get = confine(item.getGet());
          if (checkContext(get.getContext())) {
            gets = gets == null ? newPointBatch(commands.get, Response.GET_FIELD_NUMBER) : gets;
            gets.add(id, get);
          }
        }
        // The item had several commands, of which the last one wins.
        case RAWGET -> dispatch(id, RawGet.of(item.getRawGet()));
        case CMD_NOT_SET -> writer.add(id, Response.getDefaultInstance());
        case EMPTY -> serveEmpty(id, item.getEmpty(), this);
        case GETHEALTHFEEDBACK -> {
          if (checkContext(item.getGetHealthFeedback().getContext())) {
            serveHealthFeedback(id);
          }
        }
        default -> {
          Command<?, ?> command = commands.of(item.getCmdCase());
          if (command == null) {
            writer.add(id, UnsupportedItems.response(item.getCmdCase()));
          } else {
            serve(command, id, item);
          }
        }
      }
    }

    private <Q, R extends Message> PointBatch<Q, R> newPointBatch(
        Command<?, R> command, int field) {
      return new PointBatch<>(command, field, this);
    }

    /** Releases the frame's memory with the last response. */
    void onResponded(int count) {
      if (outstanding.addAndGet(-count) == 0) {
        context.memory().release(memoryBytes);
      }
    }

    /** Submits the batched requests. Puts go first, so that their log sync overlaps inline gets. */
    void submitPointBatches() {
      if (rawPuts != null) {
        outstanding.addAndGet(rawPuts.requests.size());
        storage.raw().putAll(rawPuts.requests, rawPuts);
      }
      if (gets != null) {
        outstanding.addAndGet(gets.requests.size());
        context.metrics().recordGetBatch(gets.requests.size());
        storage.txn().getAll(gets.requests, gets);
      }
      if (rawGets != null) {
        outstanding.addAndGet(rawGets.requests.size());
        context.metrics().recordRawGetBatch(rawGets.requests.size());
        storage.raw().getAll(rawGets.requests, rawGets);
      }
    }

    private <Q extends Message, R> void serve(Command<Q, R> command, long id, Request item) {
      Q request = confine(command.requestOf(item));
      Context requestContext = command.contextOf(request);
      if (!checkContext(requestContext)) {
        return;
      }
      outstanding.incrementAndGet();
      Async.whenComplete(
          command.start(request),
          (response, failure) -> {
            command.metrics().record(beginNanos, requestContext, failure);
            R reply = failure == null ? response : command.errorResponse(failure);
            command.respond(writer, id, reply, javaClients.isSenderOf(requestContext));
            onResponded(1);
          });
    }

    private boolean checkContext(Context requestContext) {
      Status error = context.cluster().check(requestContext);
      if (error == null) {
        context.metrics().countBySourceAndGroup(requestContext);
        return true;
      }
      failed = true;
      writer.fail(error);
      return false;
    }
  }

  /** A frame's point requests of one type, and the sink that answers each under its ID. */
  private final class PointBatch<Q, R extends Message> implements BatchSink<R> {
    private final Command<?, R> command;
    private final int field;
    private final Frame frame;
    private final List<Q> requests;
    private final long[] ids;

    /** {@code field} is the responses' field number in {@link Response}. */
    PointBatch(Command<?, R> command, int field, Frame frame) {
      int capacity = frame.frame.count();
      this.command = command;
      this.field = field;
      this.frame = frame;
      this.requests = new ArrayList<>(capacity);
      this.ids = new long[capacity];
    }

    void add(long id, Q request) {
      ids[requests.size()] = id;
      requests.add(request);
    }

    @Override
    public void accept(int[] indexes, List<R> responses) {
      command.metrics().record(frame.beginNanos, contextAt(indexes[0]), indexes.length);
      if (command.anyUndetermined(responses)) {
        boolean fromJavaClient =
            Arrays.stream(indexes).allMatch(i -> javaClients.isSenderOf(contextAt(i)));
        List<Response> items =
            responses.stream().map(r -> command.item(r, fromJavaClient)).toList();
        writer.addAll(idsOf(indexes), BatchResponse.ITEMS, items, false);
      } else {
        // The event loop does not write inline: it writes once, after serving all the requests that
        // it read in this iteration.
        boolean writeInline = !command.isWrite() && Thread.currentThread() != frame.eventLoop;
        writer.addAll(idsOf(indexes), field, responses, writeInline);
      }
      frame.onResponded(indexes.length);
    }

    private Context contextAt(int index) {
      Q request = requests.get(index);
      return request instanceof RawPoint raw ? raw.context() : ((GetRequest) request).getContext();
    }

    private long[] idsOf(int[] indexes) {
      long[] requestIds = new long[indexes.length];
      for (int i = 0; i < indexes.length; i++) {
        requestIds[i] = ids[indexes[i]];
      }
      return requestIds;
    }
  }

  private void serveEmpty(long id, BatchCommandsEmptyRequest request, Frame frame) {
    Response reply =
        Response.newBuilder()
            .setEmpty(BatchCommandsEmptyResponse.newBuilder().setTestId(request.getTestId()))
            .build();
    if (request.getDelayTime() == 0 || !frame.admitted) {
      writer.add(id, reply);
    } else {
      // The timer outlives a cancelled stream, so the frame's memory stays charged until it fires,
      // and the delay is capped.
      frame.outstanding.incrementAndGet();
      context
          .delays()
          .after(
              TimeUnit.MILLISECONDS.toNanos(Math.min(request.getDelayTime(), MAX_DELAY_MILLIS)),
              () -> {
                writer.add(id, reply);
                frame.onResponded(1);
              });
    }
  }

  private void serveHealthFeedback(long id) {
    Response reply =
        Response.newBuilder()
            .setGetHealthFeedback(
                GetHealthFeedbackResponse.newBuilder().setHealthFeedback(context.health().next()))
            .build();
    writer.addWithHealth(id, reply);
  }
}
