package io.rutile.verify.server;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A call to any RPC by name, on which a test can send and receive freely. */
final class OpenCall extends ClientCall.Listener<byte[]> {
  private static final long TIMEOUT_SECONDS = 60;

  private final ClientCall<byte[], byte[]> call;
  private final BlockingQueue<byte[]> responses = new LinkedBlockingQueue<>();
  private final CompletableFuture<Status> end = new CompletableFuture<>();

  /**
   * @param headers alternating names and values
   */
  OpenCall(Channel channel, String method, String... headers) {
    Metadata metadata = new Metadata();
    for (int i = 0; i < headers.length; i += 2) {
      metadata.put(Metadata.Key.of(headers[i], Metadata.ASCII_STRING_MARSHALLER), headers[i + 1]);
    }
    call =
        channel.newCall(
            ByteCalls.method(method, MethodType.BIDI_STREAMING),
            CallOptions.DEFAULT.withWaitForReady());
    call.start(this, metadata);
    call.request(Integer.MAX_VALUE);
  }

  OpenCall send(Message request) {
    call.sendMessage(request.toByteArray());
    return this;
  }

  OpenCall halfClose() {
    call.halfClose();
    return this;
  }

  void cancel() {
    call.cancel("the test is done with this call", null);
  }

  byte[] next() throws InterruptedException {
    return responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Sends a last request and waits for the status. */
  Status finish(Message request) throws Exception {
    send(request).call.halfClose();
    return status();
  }

  Status status() throws Exception {
    return end.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void onMessage(byte[] response) {
    responses.add(response);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    end.complete(status);
  }
}
