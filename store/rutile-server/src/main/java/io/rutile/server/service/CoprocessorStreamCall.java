package io.rutile.server.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.rutile.base.error.Async;
import io.rutile.coprocessor.request.StreamedQuery;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.rpc.server.RequestReservation;
import io.rutile.rpc.server.UnsentResponses;
import io.rutile.txn.request.RequestScope;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Streams a coprocessor response in chunks, no faster than the client reads. The next chunk starts
 * once the previous one has finished and the client is ready.
 */
final class CoprocessorStreamCall {
  private final Command<Request, Response> query;
  private final StreamedQuery chunks;
  private final ServerCallStreamObserver<Response> call;
  private final UnsentResponses unsent;
  private final RequestReservation reservation = RequestReservation.ofCurrentCall();
  private final AtomicBoolean idle = new AtomicBoolean(true);

  /** Size of the last chunk. Owned by the thread that has cleared {@link #idle}. */
  private long chunkBytes;

  CoprocessorStreamCall(
      Command<Request, Response> query,
      Request request,
      ServerCallStreamObserver<Response> call,
      UnsentResponses unsent) {
    this.unsent = unsent;
    this.query = query;
    this.chunks = new StreamedQuery(request);
    this.call = call;
    call.setOnCancelHandler(() -> {});
    call.setOnReadyHandler(this::sendNext);
  }

  /** Starts the next chunk, unless one is in flight or the client is not ready. */
  void sendNext() {
    if (call.isReady() && idle.compareAndSet(true, false)) {
      unsent.release(chunkBytes);
      Request next = chunks.next();
      if (next == null) {
        call.onCompleted(); // The call never becomes idle again.
      } else {
        RequestScope.run(call::isCancelled, unsent::isOverShare, null, () -> execute(next));
      }
    }
  }

  private void execute(Request next) {
    reservation.retain();
    CompletionStage<Response> result = query.start(next);
    Async.whenComplete(
        result,
        (page, failure) -> {
          reservation.release();
          Response chunk = chunks.onResponse(failure == null ? page : query.errorResponse(failure));
          chunkBytes = chunk.getSerializedSize();
          unsent.charge(chunkBytes);
          call.onNext(chunk);
          idle.set(true);
          sendNext();
        });
  }
}
