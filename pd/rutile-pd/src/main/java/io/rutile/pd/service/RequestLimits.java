package io.rutile.pd.service;

import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterException;

/** How large a request to PD may be. The limits grow with the heap. */
public final class RequestLimits {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** One gRPC message. Parsed, it can take several times as much. */
  public static final int MESSAGE_BYTES = Math.clamp(HEAP_BYTES / 32, 4 << 20, Integer.MAX_VALUE);

  /** The parsed bodies of all HTTP requests in flight. */
  public static final long PARSED_BODY_BYTES = HEAP_BYTES / 4;

  /** Keys, ids or ranges of one batch, each of which costs a few hundred bytes to handle. */
  private static final long BATCH_ITEMS = Math.max(1 << 14, HEAP_BYTES / 4096);

  private RequestLimits() {}

  /**
   * @throws ClusterException when the batch is too large
   */
  static void checkBatch(String items, long count) {
    if (count > BATCH_ITEMS) {
      throw ClusterException.unknown(
          Texts.format(
              "too many %s in one request: %d, the limit is %d; send smaller batches or increase PD's heap",
              items, count, BATCH_ITEMS));
    }
  }
}
