package io.rutile.store.loop;

import com.google.common.primitives.Longs;
import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.raftserverpb.Remnant;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.Remnants;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes remnants, the data that removed peers leave behind (see {@link Remnants}), once PD
 * confirms that they are no longer needed. Each store heartbeat lists a page of remnants with their
 * age. PD releases a remnant if, within that time, it has seen the remnant's range served by other
 * stores.
 *
 * <p>An older PD that does not support remnants cannot recover from them either. Any response from
 * such a PD therefore releases the remnants of all removed peers, except for peers that a newer PD
 * stopped for unsafe recovery.
 *
 * <p>Thread-safe. The engine is used only on the snapshot installation worker, so a heartbeat never
 * waits for the disk.
 */
final class RemnantSweep {
  private static final Logger LOG = LoggerFactory.getLogger(RemnantSweep.class);
  private static final long PAGE_BYTES = 256 << 10;

  /** A page of remnants, all of which already existed at {@code sinceNanos}. */
  private record Page(List<Remnant> remnants, long sinceNanos) {}

  private final StoreContext store;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile Page page = new Page(List.of(), 0);

  RemnantSweep(StoreContext store) {
    this.store = store;
  }

  void fill(StoreHeartbeatRequest.Builder request) {
    Page current = page;
    if (!current.remnants().isEmpty()) {
      long ageNanos = store.clock().monotonicNanos() - current.sinceNanos();
      request
          .addAllRemnants(current.remnants())
          .setRemnantsAgeMs(TimeUnit.NANOSECONDS.toMillis(ageNanos));
      for (int i = 0; i < request.getRemnantsCount(); i++) {
        Region range = request.getRemnants(i).getRegion();
        if (store
            .directory()
            .isQuarantined(range.getStartKey().toByteArray(), range.getEndKey().toByteArray())) {
          request.addQuarantinedRemnants(i);
        }
      }
    }
  }

  void onResponse(StoreHeartbeatRequest request, StoreHeartbeatResponse response) {
    if (response.getHeader().hasError() || !busy.compareAndSet(false, true)) {
      return;
    }
    store
        .workers()
        .install(() -> {
          try {
            delete(
                response.hasReleased()
                    ? response.getReleased().getIndexesList().stream()
                        .map(request::getRemnants)
                        .toList()
                    : remnantsOfRemovedPeers());
            nextPage();
          } catch (EngineException e) {
            if (!EngineException.isCorruption(e)) {
              throw e;
            }
            LOG.atWarn()
                .addKeyValue("error", e.getMessage())
                .log("failed to read the records of removed peers' rows");
          } finally {
            busy.set(false);
          }
        });
  }

  /**
   * Durably marks the peers that a recovery plan stops, and then runs {@code executePlan}. The
   * markers keep the peers' data, which may be the only copy, from being deleted if an older PD
   * becomes leader next. They include the peer IDs, so that a late message cannot recreate an
   * uninitialized peer.
   */
  void markStoppedPeers(StoreHeartbeatResponse response, Runnable executePlan) {
    List<Long> stopped = response.getRecoveryPlan().getTombstonesList();
    if (!response.hasReleased() || stopped.isEmpty()) {
      executePlan.run();
      return;
    }
    store
        .workers()
        .install(() -> {
          try (WriteBatch batch = store.engine().newWriteBatch()) {
            for (long id : stopped) {
              RegionHandle peer = store.directory().handle(id);
              if (peer != null) {
                batch.put(
                    Cf.RAFT, LocalKeys.stoppedByRecovery(id), Longs.toByteArray(peer.peerId()));
              }
            }
            store.engine().write(batch, true);
          }
          executePlan.run();
        });
  }

  private boolean wasStopped(long regionId) {
    return store.engine().get(Cf.RAFT, LocalKeys.stoppedByRecovery(regionId)) != null;
  }

  /**
   * Returns the remnants of removed peers. A split-off region that never had a peer on this store
   * is excluded: if PD reused its ID, it may have no peer anywhere. The current page is included,
   * so that remnants that must be kept do not hide those after them.
   */
  private List<Remnant> remnantsOfRemovedPeers() {
    return Stream.concat(
            page.remnants().stream(),
            Remnants.scanFrom(store.engine(), Bytes.EMPTY, PAGE_BYTES).stream())
        .distinct()
        .filter(remnant -> remnant.getIndex() > 0 && !wasStopped(remnant.getRegion().getId()))
        .toList();
  }

  private void delete(List<Remnant> released) {
    try (WriteBatch batch = store.engine().newWriteBatch()) {
      for (Remnant remnant : released) {
        Region range = remnant.getRegion();
        if (store
            .directory()
            .isFree(range.getStartKey().toByteArray(), range.getEndKey().toByteArray())) {
          Remnants.delete(store.engine(), batch, remnant);
        }
      }
      if (batch.count() > 0) {
        store.engine().write(batch, true);
      }
    }
  }

  /** Loads the next page, so that remnants that must be kept do not block the others. */
  private void nextPage() {
    List<Remnant> last = page.remnants();
    List<Remnant> next = List.of();
    if (last.stream().mapToLong(Remnant::getSerializedSize).sum() >= PAGE_BYTES) {
      byte[] after = Bytes.next(last.getLast().getRegion().getStartKey().toByteArray());
      next = Remnants.scanFrom(store.engine(), after, PAGE_BYTES);
    }
    if (next.isEmpty()) {
      next = Remnants.scanFrom(store.engine(), Bytes.EMPTY, PAGE_BYTES);
    }
    if (!next.equals(last)) {
      page = new Page(next, store.clock().monotonicNanos());
    }
  }
}
