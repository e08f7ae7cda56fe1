package io.rutile.rpc.netty;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.internal.PlatformDependent;

/** Limits and measures the direct memory that connections use. */
public final class DirectMemory {
  /**
   * The system property for the limit. Netty reads it once, when its first class is initialized.
   */
  public static final String PROPERTY = "io.netty.maxDirectMemory";

  /** The largest buffer that a server pools. Netty's thread caches hold nothing larger. */
  public static final int MAX_POOLED_BYTES = 32 << 10;

  private static volatile boolean serverProcess;

  private DirectMemory() {}

  /**
   * Sets the limit for this server process, unless the operator has set one. Call it before
   * creating any server or client.
   */
  public static void limit(long bytes) {
    markServerProcess();
    if (System.getProperty(PROPERTY) == null) {
      System.setProperty(PROPERTY, Long.toString(bytes));
    }
  }

  /** Makes outgoing channels share the {@link #serverAllocator}. Call it before opening any. */
  public static void markServerProcess() {
    serverProcess = true;
  }

  /**
   * Whether outgoing channels use the server allocator. Client applications keep gRPC's allocator,
   * because they have no quotas and unpooled buffers cost more.
   */
  public static boolean isServerProcess() {
    return serverProcess;
  }

  public static ByteBufAllocator serverAllocator() {
    return ServerAllocator.INSTANCE;
  }

  /** The current usage, including idle pooled buffers. */
  public static long usedBytes() {
    return Math.max(0, PlatformDependent.usedDirectMemory());
  }
}
