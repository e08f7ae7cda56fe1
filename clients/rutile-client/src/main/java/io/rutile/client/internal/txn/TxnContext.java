package io.rutile.client.internal.txn;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Router;
import java.util.concurrent.TimeUnit;

/**
 * The state that the components of one transaction share.
 *
 * @param startNanos the monotonic time just before the start ts was requested
 */
record TxnContext(Txns txns, TxnSettings settings, long startTs, long startNanos) {

  Router router() {
    return txns.router();
  }

  LockResolver resolver() {
    return txns.resolver();
  }

  Cluster cluster() {
    return router().cluster();
  }

  Backoff backoff() {
    return router().backoff(settings.timeout());
  }

  long nowNanos() {
    return cluster().clock().monotonicNanos();
  }

  /** Returns the TTL for a lock that is written now. Stores count it from the start ts. */
  long lockTtlMillis() {
    long ageNanos = settings.heartbeats() ? nowNanos() - startNanos : 0;
    return TimeUnit.NANOSECONDS.toMillis(ageNanos) + settings.lockTtl().toMillis();
  }
}
