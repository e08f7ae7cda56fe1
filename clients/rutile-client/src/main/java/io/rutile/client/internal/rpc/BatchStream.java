package io.rutile.client.internal.rpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One {@code BatchCommands} stream. Callers queue requests, and an event loop sends everything that
 * has accumulated by the time it runs as one message. A lone request therefore waits for no timer,
 * and batches grow with the load. Nothing is sent while flow control pushes back.
 *
 * <p>State is guarded by {@code this}; calls are completed outside the lock. Only {@code sender}
 * writes to the gRPC call.
 */
final class BatchStream extends ClientCall.Listener<BatchCommandsResponse> {
  /** No more commands are added to a message once it has this many bytes. */
  private static final int TARGET_MESSAGE_BYTES = 256 << 10;

  private final ClientCall<BatchCommandsRequest, BatchCommandsResponse> call;
  private final Executor sender;

  /**
   * The unsent commands, in arrival order. This map and {@code inFlight} are bounded by the
   * callers' deadlines.
   */
  private final Map<Long, Command<?>> queued = new LinkedHashMap<>();

  private final Map<Long, Command<?>> inFlight = new HashMap<>();
  private long lastId;
  private boolean flushScheduled;
  private boolean receivedResponse;
  private volatile boolean retired;
  private volatile @Nullable Status closeStatus;

  private BatchStream(Channel channel, Executor sender) {
    this.call = channel.newCall(TikvGrpc.getBatchCommandsMethod(), CallOptions.DEFAULT);
    this.sender = sender;
  }

  static BatchStream open(Channel channel, Executor sender) {
    BatchStream stream = new BatchStream(channel, sender);
    stream.call.start(stream, new Metadata());
    stream.call.request(Integer.MAX_VALUE);
    return stream;
  }

  boolean isOpen() {
    return closeStatus == null;
  }

  /**
   * Closes the stream once no command is queued or in flight, so no result is left undetermined.
   */
  void retire() {
    retired = true;
    closeIfDrained();
  }

  private void closeIfDrained() {
    if (!retired) {
      return;
    }
    synchronized (this) {
      if (closeStatus != null || !queued.isEmpty() || !inFlight.isEmpty()) {
        return;
      }
      closeStatus = Status.UNAVAILABLE.withDescription("reconnecting");
    }
    sender.execute(() -> call.cancel("reconnecting", null));
  }

  <Q, R> Call<R> send(Rpc.BatchCodec<Q, R> codec, Q request) {
    Command<R> command =
        new Command<>(
            codec.request().apply(Request.newBuilder(), request).build(), codec.response());
    Status closed;
    boolean schedule = false;
    synchronized (this) {
      closed = closeStatus;
      if (closed == null) {
        command.id = ++lastId;
        queued.put(command.id, command);
        schedule = !flushScheduled;
        flushScheduled = true;
      }
    }
    if (closed != null) {
      command.fail(closed);
    } else if (schedule) {
      sender.execute(this::flush);
    }
    return command;
  }

  /**
   * Sends the queued commands. If the stream is not ready, {@code flushScheduled} stays set and
   * {@link #onReady} resumes sending.
   */
  private void flush() {
    while (call.isReady()) {
      BatchCommandsRequest message = nextMessage();
      if (message == null) {
        return;
      }
      call.sendMessage(message);
    }
  }

  private synchronized @Nullable BatchCommandsRequest nextMessage() {
    if (queued.isEmpty()) {
      flushScheduled = false;
      return null;
    }
    BatchCommandsRequest.Builder message = BatchCommandsRequest.newBuilder();
    Iterator<Command<?>> commands = queued.values().iterator();
    for (int bytes = 0; bytes < TARGET_MESSAGE_BYTES && commands.hasNext(); ) {
      Command<?> command = commands.next();
      commands.remove();
      command.markSent();
      inFlight.put(command.id, command);
      message.addRequests(command.request).addRequestIds(command.id);
      bytes += command.request.getSerializedSize();
    }
    return message.build();
  }

  @Override
  public void onReady() {
    sender.execute(this::flush);
  }

  @Override
  public void onMessage(BatchCommandsResponse message) {
    @Nullable Command<?>[] commands = new Command<?>[message.getRequestIdsCount()];
    synchronized (this) {
      receivedResponse = true;
      for (int i = 0; i < commands.length; i++) {
        commands[i] = inFlight.remove(message.getRequestIds(i));
      }
    }
    for (int i = 0; i < commands.length; i++) {
      Command<?> command = commands[i];
      if (command != null) {
        command.onResponse(message.getResponses(i));
      }
    }
    closeIfDrained();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    List<Command<?>> unanswered;
    Status failure;
    synchronized (this) {
      failure = commandFailureStatus(status);
      closeStatus = failure;
      unanswered = new ArrayList<>(inFlight.values());
      if (failure.getCode() != Status.Code.UNIMPLEMENTED) {
        unanswered.forEach(Command::markInFlightWhenStreamEnded);
      }
      unanswered.addAll(queued.values());
      inFlight.clear();
      queued.clear();
    }
    unanswered.forEach(command -> command.fail(failure));
  }

  /**
   * Returns the status with which pending commands fail. The failure is permanent only if the store
   * rejected the stream before answering any command, since a new stream would be rejected too.
   * Otherwise the commands may be resent.
   */
  private Status commandFailureStatus(Status status) {
    Status.Code code = status.getCode();
    boolean rejected =
        code == Status.Code.PERMISSION_DENIED
            || code == Status.Code.UNAUTHENTICATED
            || code == Status.Code.UNIMPLEMENTED;
    if (code == Status.Code.UNAVAILABLE || (rejected && !receivedResponse)) {
      return status;
    }
    return Status.UNAVAILABLE
        .withDescription("stream closed with " + code)
        .augmentDescription(status.getDescription())
        .withCause(status.getCause());
  }

  private final class Command<R> extends Call<R> {
    private final Request request;
    private final Function<Response, R> unwrap;
    private long id;

    Command(Request request, Function<Response, R> unwrap) {
      this.request = request;
      this.unwrap = unwrap;
    }

    void onResponse(Response response) {
      if (response.getCmdCase().getNumber() == request.getCmdCase().getNumber()) {
        complete(unwrap.apply(response));
      } else if (response.getCmdCase() == Response.CmdCase.CMD_NOT_SET) {
        // A store sends an empty item when the outcome of a write is unknown.
        fail(Status.UNAVAILABLE.withDescription("result undetermined"));
      } else {
        fail(Status.INTERNAL.withDescription("no response to " + request.getCmdCase()));
      }
    }

    @Override
    public void abandon(String reason) {
      synchronized (BatchStream.this) {
        queued.remove(id);
        inFlight.remove(id);
      }
      fail(Status.CANCELLED.withDescription(reason));
      closeIfDrained();
    }
  }
}
