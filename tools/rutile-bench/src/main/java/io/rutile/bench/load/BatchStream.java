package io.rutile.bench.load;

import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One BatchCommands stream, shared by several workers. A request ID encodes the worker and the slot
 * (the request's index in that worker's batch), so responses are routed without a lookup table.
 * Sends are serialized, and responses arrive on the channel's event loop.
 */
final class BatchStream implements StreamObserver<BatchCommandsResponse> {
  /** Receives responses and stream failures. */
  interface Receiver {
    void onResponse(int worker, int slot, Response response);

    /** Called when the stream has failed, and again for each batch that is sent afterwards. */
    void onBroken(BatchStream stream, Throwable cause);
  }

  private static final int SLOT_BITS = 16;

  /** A frozen store does not break its connections, so a timeout must detect it. */
  private static final int RESPONSE_TIMEOUT_SECONDS = 5;

  private final Receiver receiver;
  private final ClientCallStreamObserver<BatchCommandsRequest> requests;
  private volatile @Nullable Throwable failure;

  /** The number of responses received. Written only by the event loop. */
  private volatile long received;

  // The number of requests sent. Guarded by {@code requests}.
  private long sent;
  private long receivedAtLastCheck;
  private int secondsWithoutResponse;
  private boolean closed;

  BatchStream(ManagedChannel channel, Receiver receiver) {
    this.receiver = receiver;
    this.requests =
        (ClientCallStreamObserver<BatchCommandsRequest>)
            TikvGrpc.newStub(channel).batchCommands(this);
  }

  static long id(int worker, int slot) {
    return (long) worker << SLOT_BITS | slot;
  }

  void send(List<Request> commands, List<Long> ids) {
    BatchCommandsRequest batch =
        BatchCommandsRequest.newBuilder().addAllRequests(commands).addAllRequestIds(ids).build();
    synchronized (requests) {
      if (!closed) {
        sent += ids.size();
        requests.onNext(batch);
      }
    }
    Throwable cause = failure;
    if (cause != null) {
      receiver.onBroken(this, cause);
    }
  }

  boolean isBroken() {
    return failure != null;
  }

  /**
   * Cancels the stream if requests are pending and no response has arrived for too long. Call this
   * once a second.
   */
  void checkTimeout() {
    synchronized (requests) {
      long receivedCount = received;
      secondsWithoutResponse =
          receivedCount < sent && receivedCount == receivedAtLastCheck
              ? secondsWithoutResponse + 1
              : 0;
      receivedAtLastCheck = receivedCount;
      if (secondsWithoutResponse >= RESPONSE_TIMEOUT_SECONDS && !closed) {
        closed = true;
        requests.cancel("no response for " + RESPONSE_TIMEOUT_SECONDS + " s", null);
      }
    }
  }

  void finish() {
    synchronized (requests) {
      if (!closed) {
        closed = true;
        requests.onCompleted();
      }
    }
  }

  @Override
  @SuppressWarnings("NonAtomicVolatileUpdate") // There is one writer.
  public void onNext(BatchCommandsResponse batch) {
    int count = batch.getResponsesCount();
    received += count;
    for (int i = 0; i < count; i++) {
      long id = batch.getRequestIds(i);
      receiver.onResponse(
          (int) (id >>> SLOT_BITS), (int) (id & ((1 << SLOT_BITS) - 1)), batch.getResponses(i));
    }
  }

  @Override
  public void onError(Throwable cause) {
    failure = cause;
    receiver.onBroken(this, cause);
  }

  @Override
  public void onCompleted() {
    onError(new IllegalStateException("the server ended the stream"));
  }
}
