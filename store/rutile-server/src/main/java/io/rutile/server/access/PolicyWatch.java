package io.rutile.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.error.LogThrottle;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.proto.accesspb.Policy;
import io.rutile.rpc.access.AccessPolicy;
import io.rutile.store.pd.BlockingPdCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the access policy from PD every second. While PD is unavailable, the last policy stays in
 * force. Runs on the store's timer and the PD client's threads, one read at a time.
 */
public final class PolicyWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PolicyWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final byte[] KEY = AccessPolicy.KEY.getBytes(UTF_8);

  private final PdClient pd;
  private final Consumer<Policy> onPolicy;
  private final Timers timers;
  private final LogThrottle failures;
  private volatile boolean closed;

  private PolicyWatch(PdClient pd, Consumer<Policy> onPolicy, Clock clock, Timers timers) {
    this.pd = pd;
    this.onPolicy = onPolicy;
    this.timers = timers;
    this.failures = new LogThrottle(clock, Duration.ofMinutes(1));
  }

  /** Waits for the first policy, so that the store never serves without one. */
  public static PolicyWatch start(
      PdClient pd, Consumer<Policy> onPolicy, Clock clock, Timers timers) {
    PolicyWatch watch = new PolicyWatch(pd, onPolicy, clock, timers);
    onPolicy.accept(new BlockingPdCalls(clock).await(watch::read));
    watch.schedule();
    return watch;
  }

  private CompletableFuture<Policy> read() {
    return pd.metaGet(KEY, Bytes.next(KEY))
        .thenApply(
            entries -> entries.isEmpty() ? null : entries.getFirst().getValue().toByteArray())
        .thenApply(AccessPolicy::parse)
        .exceptionally(PolicyWatch::emptyPolicyIfUnsupported);
  }

  /** A PD that is too old to support the RPC has no access policy. */
  private static Policy emptyPolicyIfUnsupported(Throwable failure) {
    if (failure.getCause() instanceof PdException cause
        && cause.kind() == PdException.Kind.UNIMPLEMENTED) {
      return Policy.getDefaultInstance();
    }
    throw new CompletionException(failure.getCause());
  }

  private void schedule() {
    if (!closed) {
      timers.after(INTERVAL.toNanos(), this::refresh);
    }
  }

  private void refresh() {
    Async.whenComplete(
        read().thenAccept(onPolicy),
        (done, failure) -> {
          if (failure != null && !closed && failures.record() > 0) {
            LOG.atWarn()
                .addKeyValue("error", failure.getMessage())
                .log("failed to refresh the access policy, the last one stays in force");
          }
          schedule();
        });
  }

  @Override
  public void close() {
    closed = true;
  }
}
