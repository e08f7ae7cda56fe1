package io.rutile.meta.peer;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.text.Causes;
import io.rutile.meta.IncomingSnapshot;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerAck;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.proto.pdmetapb.PublishRequest;
import io.rutile.proto.pdmetapb.SnapshotFileChunk;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The peer port's service, which passes other members' messages to the store's thread. Only the
 * snapshot calls block.
 */
public final class PeerService extends PdPeerGrpc.PdPeerImplBase {
  private final RaftMetaStore store;
  private final PeerAdmission admission;

  /**
   * @param transport carries the replies
   * @param onListedInOtherGroup see {@link PeerAdmission}
   */
  public PeerService(
      RaftMetaStore store,
      MemberIdentity self,
      GrpcPeerTransport transport,
      Consumer<String> onListedInOtherGroup) {
    this.store = store;
    this.admission = new PeerAdmission(store, self, transport.links(), onListedInOtherGroup);
  }

  @Override
  public StreamObserver<PeerFrame> send(StreamObserver<PeerAck> out) {
    return new FrameReceiver(out);
  }

  @Override
  public void install(PeerFrame frame, StreamObserver<PeerAck> out) {
    StreamObserver<SnapshotFileChunk> chunks = installFile(out);
    chunks.onNext(SnapshotFileChunk.newBuilder().setFrame(frame).build());
    chunks.onCompleted();
  }

  @Override
  public StreamObserver<SnapshotFileChunk> installFile(StreamObserver<PeerAck> out) {
    return new SnapshotReceiver(out);
  }

  @Override
  public void publish(PublishRequest request, StreamObserver<PeerAck> out) {
    if (failIfNotOk(admission.admit(request.getGroupId(), request.getClusterId()), out)) {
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

  private static boolean failIfNotOk(Status status, StreamObserver<PeerAck> out) {
    if (!status.isOk()) {
      out.onError(status.asRuntimeException());
    }
    return !status.isOk();
  }

  private static void acknowledge(StreamObserver<PeerAck> out) {
    out.onNext(PeerAck.getDefaultInstance());
    out.onCompleted();
  }

  /** Receives one snapshot. gRPC delivers the next chunk only after the previous one is written. */
  private final class SnapshotReceiver implements StreamObserver<SnapshotFileChunk> {
    private final StreamObserver<PeerAck> out;
    private @Nullable IncomingSnapshot snapshot;
    private boolean ended;

    SnapshotReceiver(StreamObserver<PeerAck> out) {
      this.out = out;
    }

    @Override
    public void onNext(SnapshotFileChunk chunk) {
      if (ended
          || (snapshot == null && failIfNotOk(admission.admit(chunk.getFrame(), true), out))) {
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

  private final class FrameReceiver implements StreamObserver<PeerFrame> {
    private final StreamObserver<PeerAck> out;
    private boolean ended;

    FrameReceiver(StreamObserver<PeerAck> out) {
      this.out = out;
    }

    @Override
    public void onNext(PeerFrame frame) {
      if (ended) {
        return;
      }
      if (failIfNotOk(admission.admit(frame, false), out)) {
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
