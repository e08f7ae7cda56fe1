package io.rutile.meta.peer;

import com.google.common.util.concurrent.ListenableFuture;
import io.rutile.meta.LeaderClient;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.PeerTransport;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerAck;
import io.rutile.proto.pdmetapb.PublishRequest;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A {@link PeerTransport} over gRPC. It keeps one stream to each member, which carries batches of
 * Raft messages ({@code PeerFrame}s). Each snapshot is sent in a separate call, whose outcome is
 * reported to Raft.
 *
 * <p>{@link #send} and {@link #updateMembers} are called by the store's thread; {@link #publish}
 * may be called by any thread.
 */
public final class GrpcPeerTransport implements PeerTransport, LeaderClient {
  private static final long PUBLISH_TIMEOUT_SECONDS = 5;

  private final MemberIdentity self;
  private final SnapshotSender snapshots;
  private final ChannelPool channels;
  private final PeerLinks<PeerLink> links;
  private final LinkListener linkListener = new LinkListener();
  private final PeerProbes probes;
  private volatile @Nullable RaftMetaStore store;

  /**
   * @param probes measures round-trip times to the other members; closed with the transport
   */
  public GrpcPeerTransport(MemberIdentity self, ChannelOptions options, PeerProbes probes) {
    this.self = self;
    this.snapshots = new SnapshotSender(self);
    this.channels = new ChannelPool(options);
    MemberChannels memberChannels = new MemberChannels(channels, self);
    this.links =
        new PeerLinks<>(
            self.memberId(),
            (id, address) -> new PeerLink(id, address, memberChannels, linkListener));
    this.probes = probes;
    probes.start(links::all);
  }

  /** Sets the store that receives link failures. The store is created after its transport. */
  public void attach(RaftMetaStore metaStore) {
    self.attachStore(metaStore);
    store = metaStore;
  }

  @Override
  public void updateMembers(List<MemberRecord> members) {
    links.updateMembers(members);
  }

  PeerLinks<PeerLink> links() {
    return links;
  }

  /** Forwards link events to the store. */
  private final class LinkListener implements PeerLink.Listener {
    @Override
    public void onUnreachable(long id) {
      RaftMetaStore target = store;
      if (target != null) {
        target.reportUnreachable(id);
      }
    }

    @Override
    public void onRemoved() {
      RaftMetaStore target = store;
      if (target != null) {
        target.reportRemoved();
      }
    }
  }

  @Override
  public void send(List<Message> messages) {
    if (store == null) {
      return; // The cluster ID is not available yet, and every frame must carry it.
    }
    for (Message message : messages) {
      PeerLink link = links.get(message.getTo());
      if (link != null && !link.send(message)) {
        linkListener.onUnreachable(message.getTo());
      }
    }
  }

  @Override
  public void sendSnapshot(Message message, InputStream file) {
    snapshots.start(Objects.requireNonNull(store), links.get(message.getTo()), message, file);
  }

  private static CompletableFuture<Void> publish(PeerLink link, PublishRequest request) {
    ListenableFuture<PeerAck> future =
        PdPeerGrpc.newFutureStub(link.channel())
            .withDeadlineAfter(PUBLISH_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .publish(request);
    CompletableFuture<Void> done = new CompletableFuture<>();
    future.addListener(
        () -> {
          try {
            future.get();
            done.complete(null);
          } catch (Exception e) {
            done.completeExceptionally(e.getCause() == null ? e : e.getCause());
          }
        },
        Runnable::run);
    return done;
  }

  @Override
  public CompletionStage<Void> publish(long leaderId, MemberRecord member) {
    PeerLink link = links.get(leaderId);
    if (link == null) {
      return CompletableFuture.failedFuture(
          new MetaStoreException(MetaStoreException.Kind.NOT_LEADER, "etcdserver: no leader"));
    }
    PublishRequest request =
        PublishRequest.newBuilder()
            .setGroupId(self.groupId())
            .setClusterId(self.clusterId())
            .setMember(member)
            .build();
    return publish(link, request);
  }

  @Override
  public void close() {
    probes.close();
    snapshots.close();
    links.close();
    channels.close();
  }
}
