package io.rutile.pd.meta;

import io.rutile.base.clock.Clock;
import io.rutile.meta.ForceNewCluster;
import io.rutile.meta.MetaKv;
import io.rutile.proto.etcdserverpb.TxnRequest;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Skips the timestamps and IDs that lost PD members may have reserved, when {@code
 * force-new-cluster} restarts the cluster from one survivor. No timestamp or ID may be allocated
 * twice, so both resume well above the values that the surviving member has.
 */
public final class LostReservations implements ForceNewCluster.Reservations {
  /** How far the TSO jumps beyond both the clock and the last known window. */
  private static final long TIMESTAMP_GAP_MILLIS = 10_000;

  /** The number of IDs to skip. */
  private static final long ID_GAP = 1_000_000;

  private final Clock clock;

  public LostReservations(Clock clock) {
    this.clock = clock;
  }

  @Override
  public TxnRequest skip(Function<String, byte @Nullable []> stored) {
    TxnRequest.Builder changes = TxnRequest.newBuilder();
    byte[] clusterId = stored.apply(MetaPaths.CLUSTER_ID);
    if (clusterId == null) {
      return changes.build(); // no leader ever served
    }
    MetaPaths paths = new MetaPaths(MetaKv.number(clusterId));
    byte[] ids = stored.apply(paths.allocId());
    if (ids != null) {
      put(changes, paths.allocId(), MetaKv.number(ids) + ID_GAP);
    }
    byte[] window = stored.apply(paths.timestamp());
    if (window != null) {
      long now = TimeUnit.MILLISECONDS.toNanos(clock.wallMillis());
      long gap = TimeUnit.MILLISECONDS.toNanos(TIMESTAMP_GAP_MILLIS);
      put(changes, paths.timestamp(), Math.max(now, MetaKv.number(window)) + gap);
    }
    return changes.build();
  }

  private static void put(TxnRequest.Builder changes, String path, long number) {
    changes.addSuccess(MetaKv.putOp(path, MetaKv.number(number)));
  }
}
