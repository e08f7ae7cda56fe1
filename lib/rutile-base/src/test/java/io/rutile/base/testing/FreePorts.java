package io.rutile.base.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Ports for servers that must know theirs before they start, or come back at the same one. They lie
 * below the range from which operating systems take the near ends of connections: a port of that
 * range may be gone by the time at which a server asks for it. No port is handed out twice by one
 * program before all others were, and programs begin at different ones. Safe for use by any thread.
 */
public final class FreePorts {
  private static final int FIRST = 10_000;
  private static final int COUNT = 22_000;
  private static final int STRIDE = 997;

  private static final AtomicInteger NEXT =
      new AtomicInteger((int) (ProcessHandle.current().pid() * STRIDE % COUNT));

  private FreePorts() {}

  /** A port that nobody listens at. */
  public static int next() {
    return consecutive(1);
  }

  /** The first of {@code count} consecutive ports that nobody listens at. */
  public static int consecutive(int count) {
    for (int tried = 0; tried < COUNT; tried += count) {
      int first = FIRST + Math.floorMod(NEXT.getAndAdd(count), COUNT);
      if (free(first, count)) {
        return first;
      }
    }
    throw new IllegalStateException("no " + count + " consecutive ports are free");
  }

  private static boolean free(int first, int count) {
    for (int port = first; port < first + count; port++) {
      try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        assert probe.isBound();
      } catch (IOException e) {
        return false;
      }
    }
    return true;
  }
}
