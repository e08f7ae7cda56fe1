package io.rutile.store.transport;

import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.List;
import java.util.function.Consumer;

/**
 * A transport that drops messages to stores that the replication mode excludes, as if the link were
 * down. See {@link ReplicationView#isReachable}.
 */
public record SiteTransport(RaftTransport delegate, GlobalReplicationState replication)
    implements RaftTransport {
  @Override
  public int send(int loop, long storeId, List<RaftMessage> messages) {
    return replication.view().isReachable(storeId) ? delegate.send(loop, storeId, messages) : 0;
  }

  @Override
  public void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done) {
    if (replication.view().isReachable(head.getToPeer().getStoreId())) {
      delegate.sendSnapshot(head, source, done);
    } else {
      source.close();
      done.accept(false);
    }
  }

  @Override
  public void sendHeartbeat(Heartbeat heartbeat) {
    if (replication.view().isReachable(heartbeat.getToStoreId())) {
      delegate.sendHeartbeat(heartbeat);
    }
  }

  @Override
  public void onHeardFrom(long storeId) {
    delegate.onHeardFrom(storeId);
  }

  @Override
  public void close() {
    delegate.close();
  }
}
