package io.rutile.server.node;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.error.Async;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.deadlock.DeadlockGrpc;
import io.rutile.proto.deadlock.DeadlockRequest;
import io.rutile.proto.deadlock.DeadlockResponse;
import io.rutile.proto.deadlock.WaitForEntry;
import io.rutile.proto.metapb.Peer;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.txn.deadlock.DeadlockTransport;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC transport to the deadlock detector leader: the store that leads the first region,
 * according to PD.
 *
 * <p>The first request opens a stream. While the stream connects or applies backpressure, requests
 * are buffered up to a limit, keeping only the latest request for each wait-for edge. When the
 * stream ends, because the other store has lost leadership or is down, requests in flight are lost,
 * and the next request looks up the leader again.
 */
final class GrpcDeadlockTransport implements DeadlockTransport {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcDeadlockTransport.class);
  private static final int MAX_PENDING = 4096;
  private static final byte[] SMALLEST_KEY = {};

  private final PdClient pd;
  private final StoreAddresses addresses;
  private final ChannelPool channels;

  GrpcDeadlockTransport(PdClient pd, StoreAddresses addresses, ChannelPool channels) {
    this.pd = pd;
    this.addresses = addresses;
    this.channels = channels;
  }

  @Override
  public Session open(Listener listener) {
    Stream stream = new Stream(listener);
    Async.whenComplete(
        pd.getRegion(SMALLEST_KEY)
            .thenApply(GrpcDeadlockTransport::leaderStore)
            .thenCompose(addresses::resolve)
            .thenAccept(stream::connect),
        (connected, failure) -> {
          if (failure != null) {
            LOG.debug("failed to find the deadlock detector leader", failure);
            stream.end();
          }
        });
    return stream;
  }

  private static long leaderStore(Optional<RegionInfo> first) {
    Peer leader = first.map(RegionInfo::leader).orElse(null);
    if (leader == null) {
      throw new NoSuchElementException("the first region has no leader");
    }
    return leader.getStoreId();
  }

  /** A wait-for edge. A later request for the same edge supersedes an earlier one. */
  private record Wait(long txn, long waitForTxn, long keyHash) {
    static Wait of(WaitForEntry entry) {
      return new Wait(entry.getTxn(), entry.getWaitForTxn(), entry.getKeyHash());
    }
  }

  /** One stream. State is guarded by its monitor; the listener is called outside of it. */
  private final class Stream
      implements Session, ClientResponseObserver<DeadlockRequest, DeadlockResponse> {
    private final Listener listener;
    private final Map<Wait, DeadlockRequest> pending = new LinkedHashMap<>();
    private @Nullable ClientCallStreamObserver<DeadlockRequest> requests;
    private long storeId;
    private boolean ended;

    Stream(Listener listener) {
      this.listener = listener;
    }

    synchronized void connect(ServerTarget target) {
      storeId = target.storeId();
      if (!ended) {
        DeadlockGrpc.newStub(channels.channel(target)).detect(this);
        sendPending();
      }
    }

    private synchronized void sendPending() {
      ClientCallStreamObserver<DeadlockRequest> call = requests;
      Iterator<DeadlockRequest> iterator = pending.values().iterator();
      while (call != null && call.isReady() && iterator.hasNext()) {
        call.onNext(iterator.next());
        iterator.remove();
      }
    }

    @Override
    public synchronized void send(DeadlockRequest request) {
      if (ended) {
        return;
      }
      Wait wait = Wait.of(request.getEntry());
      pending.remove(wait);
      if (pending.size() < MAX_PENDING) {
        pending.put(wait, request);
      }
      sendPending();
    }

    @Override
    public synchronized void beforeStart(ClientCallStreamObserver<DeadlockRequest> call) {
      requests = call;
      call.setOnReadyHandler(this::sendPending);
    }

    @Override
    public void onNext(DeadlockResponse response) {
      listener.onDeadlock(response);
    }

    @Override
    public void onError(Throwable failure) {
      LOG.atDebug()
          .addKeyValue("store_id", storeId)
          .setCause(failure)
          .log("stream to the deadlock detector leader closed");
      addresses.invalidate(storeId);
      end();
    }

    @Override
    public void onCompleted() {
      end();
    }

    private void end() {
      synchronized (this) {
        if (ended) {
          return;
        }
        ended = true;
        pending.clear();
      }
      listener.onClosed();
    }

    @Override
    public void close() {
      ClientCallStreamObserver<DeadlockRequest> call;
      synchronized (this) {
        ended = true;
        pending.clear();
        call = requests;
      }
      if (call != null) {
        call.onCompleted();
      }
    }
  }
}
