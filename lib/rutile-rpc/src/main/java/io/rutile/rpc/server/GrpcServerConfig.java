package io.rutile.rpc.server;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.rpc.channel.Gzip;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Limits of a gRPC server. */
@Section("server")
public record GrpcServerConfig(
    @Setting(
            key = "grpc-concurrent-stream",
            about = "Maximum number of concurrent gRPC streams on one connection.",
            byDefault = "1024",
            min = "1")
        int concurrentStreams,
    @Setting(
            key = "grpc-stream-initial-window-size",
            about = "Initial flow-control window size of a gRPC stream.",
            byDefault = "2MB",
            min = "64KB",
            max = "1GB",
            bytes = true)
        int streamWindowBytes,
    @Setting(
            key = QUOTA,
            about =
                "Memory for requests in flight: their messages, working memory and responses. A"
                    + " request that needs more on its own fails.",
            byDefault = "32MB",
            derived = true,
            min = "1MB",
            bytes = true,
            online = true)
        long memoryQuotaBytes,
    @Setting(
            key = "grpc-keepalive-time",
            about = "Idle time after which a gRPC keepalive ping is sent.",
            byDefault = "10s",
            min = "1s")
        Duration keepAlive,
    @Setting(
            key = "grpc-keepalive-timeout",
            about =
                "Time to wait for the reply to a keepalive ping before the connection is closed.",
            byDefault = "3s",
            min = "100ms")
        Duration keepAliveTimeout,
    @Setting(
            key = "grpc-compression-type",
            about =
                "Compression algorithm for gRPC responses and for Raft messages to other stores.",
            byDefault = "none",
            oneOf = {"none", "gzip"})
        String compression,
    @Setting(
            key = "grpc-min-message-size-to-compress",
            about = "Minimum size, in bytes, of a gRPC message that is compressed.",
            byDefault = "4096",
            min = "0")
        int minCompressedMessageBytes) {
  private static final String QUOTA = "server.grpc-memory-pool-quota";

  /** TiKV's defaults, but with a memory quota. */
  public static GrpcServerConfig defaults() {
    return ConfigRecords.with(
        ConfigRecords.defaults(GrpcServerConfig.class), Map.of(QUOTA, Share.REQUESTS.bytes()));
  }

  /** Compression of what the server sends, or null for none. */
  public @Nullable Gzip gzip() {
    return compression.equals("gzip") ? new Gzip(minCompressedMessageBytes) : null;
  }
}
