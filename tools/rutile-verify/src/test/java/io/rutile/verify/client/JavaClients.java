package io.rutile.verify.client;

import org.tikv.common.TiConfiguration;

/** Configuration helpers for TiKV's Java client. */
public final class JavaClients {
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final int FAILOVER_TIMEOUT_MILLIS = 2_000;

  private JavaClients() {}

  /**
   * Raises the timeouts, whose defaults are too short on a machine that is also running other
   * tests. After 200 ms, the client would even resend a compare-and-set that has been applied.
   */
  public static TiConfiguration withLongTimeouts(TiConfiguration configuration) {
    configuration.setTimeout(TIMEOUT_MILLIS);
    configuration.setRawKVReadTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVWriteTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVBatchReadTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVBatchWriteTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVScanTimeoutInMS(TIMEOUT_MILLIS);
    return configuration;
  }

  /** Like {@link #withLongTimeouts}, but an RPC or a write to a killed store fails quickly. */
  public static TiConfiguration withFailoverTimeouts(TiConfiguration configuration) {
    withLongTimeouts(configuration);
    configuration.setTimeout(FAILOVER_TIMEOUT_MILLIS);
    configuration.setRawKVWriteTimeoutInMS(FAILOVER_TIMEOUT_MILLIS);
    return configuration;
  }
}
