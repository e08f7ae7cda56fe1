package io.rutile.pd.service;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterException;
import io.rutile.rpc.server.GrpcServerConfig;
import java.util.Map;

/** Limits on requests and connections to PD. Most grow with the heap. */
public final class RequestLimits {
  private static final long QUOTA_BYTES = Share.REQUESTS.bytes();

  /** The maximum size of one gRPC message. Once parsed, it can take several times that memory. */
  public static final int MAX_MESSAGE_BYTES = (int) Math.min(QUOTA_BYTES / 8, Integer.MAX_VALUE);

  /** The maximum keys, IDs or ranges in one batch. Each takes a few hundred bytes to handle. */
  private static final long MAX_BATCH_ITEMS = QUOTA_BYTES / 1024;

  /**
   * Allows one connection per 128 KiB of heap. The open file limit alone is not enough, because a
   * container often allows a million.
   */
  public static final int MAX_CONNECTIONS = (int) (QUOTA_BYTES / (32 << 10));

  /** Allows four connections for each member of the largest cluster. */
  public static final int MAX_PEER_CONNECTIONS = 256;

  /**
   * The bytes read from one connection at a time: about 50 region heartbeats. After a failover
   * every store sends a full window of heartbeats, on the event loops that also serve lookups and
   * timestamps.
   */
  public static final int MAX_READ_BYTES = 8 << 10;

  /** The flow-control window, which a paused stream fills with requests. */
  private static final int WINDOW_BYTES = 256 << 10;

  /**
   * Matches the limit on open calls, which rejects further calls with an error. A follower forwards
   * all calls over one connection, so with a lower limit new calls would wait behind idle streams
   * forever.
   */
  private static final int MAX_STREAMS_PER_CONNECTION = 4 * MAX_CONNECTIONS;

  private RequestLimits() {}

  public static GrpcServerConfig grpc() {
    return ConfigRecords.with(
        GrpcServerConfig.defaults(),
        Map.of(
            "server.grpc-stream-initial-window-size",
            WINDOW_BYTES,
            "server.grpc-concurrent-stream",
            MAX_STREAMS_PER_CONNECTION));
  }

  /**
   * @throws ClusterException when the batch is too large
   */
  static void checkBatch(String items, long count) {
    if (count > MAX_BATCH_ITEMS) {
      throw ClusterException.unknown(
          Texts.format(
              "too many %s in one request: %d, the limit is %d; send smaller batches or increase PD's heap",
              items, count, MAX_BATCH_ITEMS));
    }
  }

  /**
   * Limits the expanded size of a request that repeats one of its parts, or a stored value, many
   * times.
   */
  static void checkExpanded(long bytes) {
    if (bytes > QUOTA_BYTES / 4) {
      throw ClusterException.unknown(
          Texts.format(
              "the request expands to over %d bytes; send smaller batches or increase PD's heap",
              QUOTA_BYTES / 4));
    }
  }
}
