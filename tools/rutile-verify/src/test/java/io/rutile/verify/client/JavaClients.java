package io.rutile.verify.client;

import org.tikv.common.TiConfiguration;

/** Configuration helpers for TiKV's Java client. */
public final class JavaClients {
  private static final int TIMEOUT_MILLIS = 60_000;

  private JavaClients() {}

  /**
   * Raises the RawKV timeouts. The default of two seconds is too short on a machine that is also
   * compiling and running other tests.
   */
  public static TiConfiguration withLongTimeouts(TiConfiguration configuration) {
    configuration.setRawKVReadTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVWriteTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVBatchReadTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVBatchWriteTimeoutInMS(TIMEOUT_MILLIS);
    configuration.setRawKVScanTimeoutInMS(TIMEOUT_MILLIS);
    return configuration;
  }
}
