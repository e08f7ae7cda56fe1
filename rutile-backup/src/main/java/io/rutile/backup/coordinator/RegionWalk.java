package io.rutile.backup.coordinator;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.client.bulk.BulkException;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Goes over the regions of a range in order. One that refuses may have changed: then the regions
 * from there on are looked up anew. Stateless.
 */
final class RegionWalk {
  private static final int TRIES = 60;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private RegionWalk() {}

  /** What is done with each region. */
  @FunctionalInterface
  interface Step {
    /**
     * @param from where the rest of the range begins
     * @return why it has to be tried again; empty when it is done
     */
    Optional<String> take(RegionInfo region, Peer leader, byte[] from);
  }

  /**
   * @param start encoded, as {@code end} is; an empty end means no bound
   * @return why some region is not done after many tries; empty when all are
   */
  static Optional<String> run(PdClient pd, byte[] start, byte[] end, Step step) {
    Clock clock = Clock.system();
    byte[] from = start;
    String reason = "no region has the range";
    for (int left = TRIES; left > 0; left--) {
      try {
        for (RegionInfo region : PdClient.await(pd.scanRegions(from, end, 0))) {
          Peer leader = region.leader();
          Optional<String> refusal =
              leader == null
                  ? Optional.of("region " + region.region().getId() + " has no leader")
                  : step.take(region, leader, from);
          if (refusal.isPresent()) {
            reason = refusal.get();
            break;
          }
          from = region.region().getEndKey().toByteArray();
          if (from.length == 0 || (end.length > 0 && Bytes.compare(from, end) >= 0)) {
            return Optional.empty();
          }
        }
      } catch (BulkException | PdException e) {
        reason = String.valueOf(e.getMessage());
      }
      if (!clock.awaitMonotonic(clock.monotonicNanos() + PAUSE_NANOS)) {
        return Optional.of("it was stopped");
      }
    }
    return Optional.of(reason);
  }
}
