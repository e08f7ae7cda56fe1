package io.rutile.store.testing;

import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.snapshot.SnapshotSource;
import io.rutile.store.transport.RaftTransport;
import java.util.List;
import java.util.function.Consumer;

/** A transport that drops everything, for single-store tests. */
public final class NoTransport implements RaftTransport {
  @Override
  public int send(int loop, long storeId, List<RaftMessage> messages) {
    return 0;
  }

  @Override
  public void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done) {
    source.close();
    done.accept(false);
  }

  @Override
  public void sendHeartbeat(Heartbeat heartbeat) {}

  @Override
  public void close() {}
}
