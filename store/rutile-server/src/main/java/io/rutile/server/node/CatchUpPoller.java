package io.rutile.server.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.LogThrottle;
import io.rutile.base.text.Causes;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.join.JsonHttpClient;
import io.rutile.store.CatchUpCheck;
import io.rutile.store.CatchUpCheck.Missing;
import io.rutile.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * Polls a {@link CatchUpCheck}, which determines whether the store's replicas have caught up, on
 * its own thread until the check is done. Starts a new check whenever corruption invalidates the
 * previous result.
 */
final class CatchUpPoller implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CatchUpPoller.class);
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** PD is asked less often than the check is polled, because it scans all regions to answer. */
  private static final int POLLS_PER_PD_REQUEST = 4;

  /** Assumes a missing replica until PD has responded. */
  private static final Missing UNKNOWN = new Missing(1, 0);

  private final Supplier<CatchUpCheck> newCheck;
  private final PdClient pd;
  private final @Nullable TlsIdentity tls;
  private final String missingReplicasPath;
  private final Clock clock;
  private final LogThrottle failures;
  private final Thread thread;
  private volatile CatchUpCheck check;
  private volatile boolean closed;
  private Missing missing = UNKNOWN;

  CatchUpPoller(Store store, ClusterMembership membership, StoreNetwork network, Clock clock) {
    this.pd = membership.pd();
    this.tls = network.tls();
    this.missingReplicasPath = "/pd/api/v1/store/" + store.storeId() + "?missing-replicas";
    this.clock = clock;
    this.failures = new LogThrottle(clock, Duration.ofMinutes(1));
    StoreAddresses addresses = membership.addresses();
    var client = new GrpcCheckLeaderClient(network.channels(), addresses);
    var ping = CheckLeaderRequest.getDefaultInstance();
    // Look up the address first, so that a PD outage is not mistaken for an outage of the store.
    LongFunction<CompletionStage<Boolean>> probe =
        id ->
            addresses
                .resolve(id)
                .thenCompose(
                    _ -> client.checkLeader(id, ping).handle((_, failure) -> failure == null));
    this.newCheck = () -> new CatchUpCheck(store, clock, probe);
    this.check = newCheck.get();
    this.thread = Thread.ofPlatform().daemon().name("catch-up").start(this::run);
  }

  /** May be called by any thread. */
  boolean isCaughtUp() {
    return check.isCaughtUp();
  }

  private void run() {
    boolean pending = true;
    for (long polls = 0; !closed; polls++) {
      if (check.isOutdated()) {
        check = newCheck.get();
        missing = UNKNOWN;
        pending = true;
      }
      if (pending && polls % POLLS_PER_PD_REQUEST == 0 && !missing.equals(Missing.NONE)) {
        fetchMissingReplicas();
      }
      pending = pending && check.poll(missing);
      if (!clock.awaitMonotonic(clock.monotonicNanos() + INTERVAL_NANOS)) {
        return;
      }
    }
  }

  /** Asks PD how many replicas are missing. TiKV's PD and older releases always report none. */
  private void fetchMissingReplicas() {
    try {
      JsonNode counts =
          JsonHttpClient.send("GET", pd.leaderAddress(), missingReplicasPath, tls)
              .path("missing_replicas");
      missing =
          new Missing(counts.path("repairable").asInt(0), counts.path("without_quorum").asInt(0));
    } catch (IOException e) {
      if (!closed && failures.record() > 0) {
        LOG.atWarn()
            .addKeyValue("error", Causes.describe(e))
            .log("failed to ask PD for missing replicas; the store is not ready until it answers");
      }
    }
  }

  /** Waits for a poll in progress, which may hold a snapshot of the engine. */
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
