package io.rutile.rpc.netty;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.internal.PlatformDependent;

/** The memory that connections take outside of the Java heap. */
public final class DirectMemory {
  /** Netty reads it once, when the first of its classes is used. */
  public static final String PROPERTY = "io.netty.maxDirectMemory";

  /** The largest buffer that a server pools. Netty's thread caches hold nothing larger. */
  public static final int MAX_POOLED_BYTES = 32 << 10;

  private static volatile boolean serverProcess;

  private DirectMemory() {}

  /**
   * Limits it for this server process, unless the operator has. To be called before any server or
   * client exists.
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

  /** Applications keep gRPC's allocator: they have no quotas, and unpooled buffers cost more. */
  public static boolean isServerProcess() {
    return serverProcess;
  }

  public static ByteBufAllocator serverAllocator() {
    return ServerAllocator.INSTANCE;
  }

  /** What is taken of it now: the buffers in use and those that are kept for later. */
  public static long usedBytes() {
    return Math.max(0, PlatformDependent.usedDirectMemory());
  }
}
