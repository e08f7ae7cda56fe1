package io.rutile.meta.etcd;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.meta.Footprint;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what clients write within the heap, and refuses as little as it can. PD's own writes are
 * never refused.
 *
 * <p>History never causes a refusal: when it fills the space, its older half is compacted early.
 * When live data fills the space, only writes that add to it are refused. Two small reserves keep a
 * full cluster running: one for history, and one for {@linkplain Footprint essential} data.
 *
 * <p>Safe for use by any thread that may block.
 */
public final class SpaceQuota {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceQuota.class);

  /** A write is copied several times on its way through the log. */
  private static final long PENDING_BYTES_MAX = Share.REQUESTS.bytes() / 8;

  private final RaftMetaStore store;
  private final long dataLimit;
  private final long heapLimit;
  private final long reserve;

  /**
   * @param quotaBytes limits the length of the live keys and values; 0 for no limit of its own
   * @param heapLimit limits the heap that they take, with their history
   */
  public SpaceQuota(RaftMetaStore store, long quotaBytes, long heapLimit) {
    this.store = store;
    this.dataLimit = quotaBytes == 0 ? heapLimit : Math.min(quotaBytes, heapLimit);
    this.heapLimit = heapLimit;
    this.reserve = heapLimit / 32;
  }

  public long limitBytes() {
    return dataLimit;
  }

  /** Reaches {@link #limitBytes} when the live data reaches either limit. */
  public long usedBytes() {
    Footprint stored = store.footprint();
    return Math.max(stored.dataBytes(), (long) (1.0 * stored.liveBytes() / heapLimit * dataLimit));
  }

  /** Makes room for a client's write, or refuses it with etcd's status. */
  public void admit(Footprint write) {
    Footprint pending = store.pending();
    if (pending.totalBytes() > PENDING_BYTES_MAX) {
      throw exhausted("too many requests");
    }
    if (!fits(write, store.footprint().plus(pending).plus(write))) {
      throw exhausted("mvcc: database space exceeded");
    }
    while (hasTooMuchHistory() && store.compactRevision() < store.revision()) {
      compact(Math.ceilDiv(store.compactRevision() + store.revision(), 2));
    }
  }

  private boolean fits(Footprint write, Footprint after) {
    // A small request can rewrite large values, and the old ones stay until it has been applied.
    if (write.totalBytes() > PENDING_BYTES_MAX
        && after.liveBytes() - write.liveBytes() + write.totalBytes() > heapLimit) {
      return false;
    }
    return write.liveBytes() == 0
        || (after.liveBytes() <= heapLimit && after.dataBytes() <= dataLimit)
        || (write.liveBytes() == write.essentialBytes() && after.essentialBytes() <= reserve);
  }

  private boolean hasTooMuchHistory() {
    Footprint stored = store.footprint();
    return stored.totalBytes() > Math.max(heapLimit, stored.liveBytes() + reserve);
  }

  private void compact(long revision) {
    try {
      MetaKv.await(store.compact(CompactionRequest.newBuilder().setRevision(revision).build()));
      LOG.atInfo().addKeyValue("revision", revision).log("compacted history early to free memory");
    } catch (MetaStoreException e) {
      if (e.kind() != MetaStoreException.Kind.COMPACTED) { // another writer was faster
        throw e;
      }
    }
  }

  private static StatusRuntimeException exhausted(String text) {
    return Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: " + text).asRuntimeException();
  }
}
