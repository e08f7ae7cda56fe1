package io.rutile.meta.peer;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.text.Causes;
import io.rutile.meta.IncomingSnapshot;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerAck;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.proto.pdmetapb.PublishRequest;
import io.rutile.proto.pdmetapb.SnapshotFileChunk;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Hands what other members send to the store's thread. Only the snapshot calls block. */
public final class PeerService extends PdPeerGrpc.PdPeerImplBase {
  /** What a member hears that was removed but does not know it. */
  static final Status REMOVED =
      Status.PERMISSION_DENIED.withDescription(
          "etcdserver: the member has been permanently removed from the cluster");

  private final RaftMetaStore store;
  private final MemberIdentity self;

  public PeerService(RaftMetaStore store, MemberIdentity self) {
    this.store = store;
    this.self = self;
  }

  /** Access control refuses with the same code, and that must not stop a member. */
  static boolean meansRemoved(Status status) {
    return status.getCode() == REMOVED.getCode()
        && Objects.equals(status.getDescription(), REMOVED.getDescription());
  }

  @Override
  public StreamObserver<PeerFrame> send(StreamObserver<PeerAck> out) {
    return new Frames(out);
  }

  @Override
  public void install(PeerFrame frame, StreamObserver<PeerAck> out) {
    StreamObserver<SnapshotFileChunk> chunks = installFile(out);
    chunks.onNext(SnapshotFileChunk.newBuilder().setFrame(frame).build());
    chunks.onCompleted();
  }

  @Override
  public StreamObserver<SnapshotFileChunk> installFile(StreamObserver<PeerAck> out) {
    return new Chunks(out);
  }

  @Override
  public void publish(PublishRequest request, StreamObserver<PeerAck> out) {
    if (refuses(
        self.mismatch(request.getGroupId(), request.getClusterId(), self.memberId()), out)) {
      return;
    }
    Async.whenComplete(
        store.updateMember(request.getMember()),
        (done, failure) -> {
          if (failure == null) {
            acknowledge(out);
          } else {
            out.onError(
                Status.UNAVAILABLE.withDescription(failure.getMessage()).asRuntimeException());
          }
        });
  }

  /**
   * @param snapshot whether the call carries one snapshot, instead of any other messages
   */
  private boolean refuses(PeerFrame frame, boolean snapshot, StreamObserver<PeerAck> out) {
    boolean wellFormed = !snapshot || frame.getMessagesCount() == 1;
    for (Message message : frame.getMessagesList()) {
      if (refuses(self.mismatch(frame.getGroupId(), frame.getClusterId(), message.getTo()), out)) {
        return true;
      }
      if (store.isRemoved(message.getFrom())) {
        out.onError(REMOVED.asRuntimeException());
        return true;
      }
      wellFormed &= snapshot == (message.getMsgType() == MessageType.MsgSnapshot);
    }
    return refuses(wellFormed ? null : "a snapshot needs a call of its own", out);
  }

  private static boolean refuses(@Nullable String reason, StreamObserver<PeerAck> out) {
    if (reason != null) {
      out.onError(Status.FAILED_PRECONDITION.withDescription(reason).asRuntimeException());
    }
    return reason != null;
  }

  private static void acknowledge(StreamObserver<PeerAck> out) {
    out.onNext(PeerAck.getDefaultInstance());
    out.onCompleted();
  }

  /** One snapshot. gRPC delivers the next chunk only after the last one is written. */
  private final class Chunks implements StreamObserver<SnapshotFileChunk> {
    private final StreamObserver<PeerAck> out;
    private @Nullable IncomingSnapshot snapshot;
    private boolean ended;

    Chunks(StreamObserver<PeerAck> out) {
      this.out = out;
    }

    @Override
    public void onNext(SnapshotFileChunk chunk) {
      if (ended || (snapshot == null && refuses(chunk.getFrame(), true, out))) {
        ended = true;
        return;
      }
      if (snapshot == null) {
        snapshot = store.receiveSnapshot(chunk.getFrame().getMessages(0));
      }
      try {
        snapshot.append(chunk.getData());
      } catch (IOException e) {
        fail(e);
      }
    }

    @Override
    public void onCompleted() {
      if (ended) {
        return;
      }
      try {
        if (snapshot != null) {
          snapshot.install().join();
        }
      } catch (IOException | RuntimeException e) {
        fail(e);
        return;
      }
      end();
      acknowledge(out);
    }

    @Override
    public void onError(Throwable cause) {
      end();
    }

    private void fail(Exception failure) {
      end();
      Status status =
          failure instanceof CorruptionException ? Status.DATA_LOSS : Status.UNAVAILABLE;
      out.onError(status.withDescription(Causes.describe(failure)).asRuntimeException());
    }

    private void end() {
      ended = true;
      if (snapshot != null) {
        snapshot.close();
      }
    }
  }

  private final class Frames implements StreamObserver<PeerFrame> {
    private final StreamObserver<PeerAck> out;
    private boolean ended;

    Frames(StreamObserver<PeerAck> out) {
      this.out = out;
    }

    @Override
    public void onNext(PeerFrame frame) {
      if (ended) {
        return;
      }
      if (refuses(frame, false, out)) {
        ended = true;
        return;
      }
      frame.getMessagesList().forEach(store::step);
    }

    @Override
    public void onError(Throwable cause) {
      ended = true;
    }

    @Override
    public void onCompleted() {
      if (!ended) {
        ended = true;
        acknowledge(out);
      }
    }
  }
}
