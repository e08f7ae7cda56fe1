package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.rpc.server.DirectStream;
import io.rutile.rpc.server.LongLivedCall;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving end of a stream on which another store sends messages and expects no response.
 * Messages arrive through gRPC or, if the method uses a {@link DirectStream}, straight from the
 * socket. Runs on the event loop.
 */
abstract class StoreMessages<M, R> implements StreamObserver<M> {
  private static final Logger LOG = LoggerFactory.getLogger(StoreMessages.class);

  final LongLivedCall<R> call;
  private final R done;
  private final @Nullable DirectStream direct = DirectStream.ofCurrentCall();

  /** {@code done} is the response to a sender that ends the stream. */
  StoreMessages(LongLivedCall<R> call, R done) {
    this.call = call;
    this.done = done;
    if (direct != null) {
      direct.setReceiver(this::receive);
    }
  }

  abstract M parse(byte[] message) throws IOException;

  abstract void deliver(M message);

  @Override
  public final void onNext(M message) {
    if (call.isOpen()) {
      deliver(message);
    }
    if (direct != null) {
      direct.onDelivered();
    }
  }

  /** Receives a message directly. Returns false for a malformed one, which is left to gRPC. */
  private boolean receive(byte[] message) {
    try {
      if (call.isOpen()) {
        deliver(parse(message));
      }
    } catch (IOException e) {
      return false;
    } catch (RuntimeException e) {
      LOG.error("failed to deliver a message from another store", e);
      call.end(Status.INTERNAL.withCause(e));
    }
    return true;
  }

  @Override
  public final void onError(Throwable failure) {
    LOG.debug("stream from another store closed", failure);
  }

  @Override
  public final void onCompleted() {
    call.finish(done);
  }
}
