package io.rutile.meta.peer;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerAck;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.proto.pdmetapb.PublishRequest;
import java.util.Objects;

/** What other members send. Never blocks: everything is handed to the store's thread. */
public final class PeerService extends PdPeerGrpc.PdPeerImplBase {
  /** What a member hears that was removed but does not know it. */
  static final Status REMOVED =
      Status.PERMISSION_DENIED.withDescription(
          "etcdserver: the member has been permanently removed from the cluster");

  private final RaftMetaStore store;
  private final long groupId;

  public PeerService(RaftMetaStore store, long groupId) {
    this.store = store;
    this.groupId = groupId;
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
    if (refuses(frame, out)) {
      return;
    }
    frame.getMessagesList().forEach(store::step);
    acknowledge(out);
  }

  @Override
  public void publish(PublishRequest request, StreamObserver<PeerAck> out) {
    if (refuses(request.getGroupId(), out)) {
      return;
    }
    store
        .updateMember(request.getMember())
        .whenComplete((done, failure) -> {
          if (failure == null) {
            acknowledge(out);
          } else {
            out.onError(
                Status.UNAVAILABLE.withDescription(failure.getMessage()).asRuntimeException());
          }
        });
  }

  private boolean refuses(PeerFrame frame, StreamObserver<PeerAck> out) {
    if (refuses(frame.getGroupId(), out)) {
      return true;
    }
    boolean removed =
        frame.getMessagesList().stream().anyMatch(message -> store.isRemoved(message.getFrom()));
    if (removed) {
      out.onError(REMOVED.asRuntimeException());
    }
    return removed;
  }

  private boolean refuses(long senderGroup, StreamObserver<PeerAck> out) {
    if (senderGroup == groupId) {
      return false;
    }
    out.onError(
        Status.FAILED_PRECONDITION
            .withDescription(
                "cluster ID mismatch: this member belongs to group "
                    + Long.toHexString(groupId)
                    + ", the sender to "
                    + Long.toHexString(senderGroup))
            .asRuntimeException());
    return true;
  }

  private static void acknowledge(StreamObserver<PeerAck> out) {
    out.onNext(PeerAck.getDefaultInstance());
    out.onCompleted();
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
      if (refuses(frame, out)) {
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
