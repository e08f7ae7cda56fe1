package io.rutile.verify.client;

import org.tikv.common.TiConfiguration;

/** Settings of the official Java client. */
public final class JavaClients {
  private static final int PATIENCE_MILLIS = 60_000;

  private JavaClients() {}

  /**
   * Raises the RawKV timeouts. The default of two seconds is too short on a machine that is also
   * compiling and running other tests.
   */
  public static TiConfiguration patient(TiConfiguration configuration) {
    configuration.setRawKVReadTimeoutInMS(PATIENCE_MILLIS);
    configuration.setRawKVWriteTimeoutInMS(PATIENCE_MILLIS);
    configuration.setRawKVBatchReadTimeoutInMS(PATIENCE_MILLIS);
    configuration.setRawKVBatchWriteTimeoutInMS(PATIENCE_MILLIS);
    configuration.setRawKVScanTimeoutInMS(PATIENCE_MILLIS);
    return configuration;
  }
}
