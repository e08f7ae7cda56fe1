package io.rutile.meta.peer;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerAck;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.rpc.channel.WrongServerException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The message stream to one member at one address. A message opens it on demand, with a short
 * backoff after a failure. State is guarded by {@code this}.
 */
final class PeerLink implements PeerLinks.Link {
  /** Receives link events, on any thread. */
  interface Listener {
    /** Recent messages to the member may have been lost. */
    void onUnreachable(long memberId);

    /** The other member reports that this one was removed. */
    void onRemoved();
  }

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  /** The maximum number of queued messages. Further messages are dropped. */
  private static final int MAX_QUEUE = 4_096;

  private static final int MAX_FRAME_BYTES = 8 << 20;
  private static final long RETRY_MILLIS = 200;

  private final long memberId;
  private final String address;
  private final MemberChannels channels;
  private final Listener listener;
  private final ArrayDeque<Message> queue = new ArrayDeque<>();
  private @Nullable FrameStream frameStream;
  private boolean waitingToRetry;
  private boolean failureLogged;
  private boolean closed;

  PeerLink(long memberId, String address, MemberChannels channels, Listener listener) {
    this.memberId = memberId;
    this.address = address;
    this.channels = channels;
    this.listener = listener;
  }

  Channel channel() {
    return channels.to(memberId, address);
  }

  @Override
  public String address() {
    return address;
  }

  /** Queues the message and flushes as far as flow control allows. Returns false if it drops it. */
  synchronized boolean send(Message message) {
    if (closed || waitingToRetry || queue.size() >= MAX_QUEUE) {
      return false;
    }
    queue.add(message);
    if (frameStream == null) {
      open();
    }
    flush();
    return true;
  }

  private void open() {
    FrameStream opened = new FrameStream();
    frameStream = opened;
    ClientCalls.asyncClientStreamingCall(
        channel().newCall(PdPeerGrpc.getSendMethod(), CallOptions.DEFAULT), opened);
  }

  private synchronized void flush() {
    FrameStream current = frameStream;
    if (current == null) {
      return;
    }
    while (!queue.isEmpty() && current.requests.isReady()) {
      PeerFrame.Builder frame = channels.self().newFrame(memberId);
      int bytes = 0;
      while (!queue.isEmpty() && bytes < MAX_FRAME_BYTES) {
        Message message = queue.remove();
        bytes += message.getSerializedSize();
        frame.addMessages(message);
      }
      current.requests.onNext(frame.build());
      failureLogged = false;
    }
    if (closed && queue.isEmpty()) {
      frameStream = null;
      current.requests.onCompleted();
    }
  }

  private void onBroken(FrameStream source, Status status) {
    synchronized (this) {
      if (closed || source != frameStream) {
        return;
      }
      frameStream = null;
      queue.clear();
      waitingToRetry = true;
      if (!failureLogged && !(status.getCause() instanceof WrongServerException)) {
        failureLogged = true;
        LOG.atInfo()
            .addKeyValue("member_id", Long.toUnsignedString(memberId))
            .addKeyValue("address", address)
            .addKeyValue("error", status.asException().getMessage())
            .log("lost connection to PD member");
      }
    }
    listener.onUnreachable(memberId);
    CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS)
        .execute(this::endBackoff);
  }

  private synchronized void endBackoff() {
    waitingToRetry = false;
  }

  /**
   * Rejects new messages, and closes the stream once the queue has been sent. The queue is not
   * dropped, because its last message tells a member that it was removed.
   */
  @Override
  public synchronized void finish() {
    closed = true;
    flush();
  }

  /** Closes at once, dropping queued messages. */
  @Override
  public synchronized void close() {
    closed = true;
    queue.clear();
    if (frameStream != null) {
      frameStream.requests.cancel("the member is shutting down", null);
      frameStream = null;
    }
  }

  private final class FrameStream implements ClientResponseObserver<PeerFrame, PeerAck> {
    @SuppressWarnings("NullAway.Init") // Set by beforeStart, which precedes every use.
    ClientCallStreamObserver<PeerFrame> requests;

    @Override
    public void beforeStart(ClientCallStreamObserver<PeerFrame> stream) {
      requests = stream;
      stream.setOnReadyHandler(PeerLink.this::flush);
    }

    @Override
    public void onNext(PeerAck ack) {}

    @Override
    public void onError(Throwable failure) {
      onBroken(this, Status.fromThrowable(failure));
      if (PeerAdmission.isRemovedStatus(Status.fromThrowable(failure))) {
        listener.onRemoved();
      }
    }

    @Override
    public void onCompleted() {
      onBroken(this, Status.UNAVAILABLE.withDescription("closed by the peer"));
    }
  }
}
