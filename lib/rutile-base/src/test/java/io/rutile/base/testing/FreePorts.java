package io.rutile.base.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Allocates ports for servers that must know their port before they start, or that restart on the
 * same port. The ports are below the ephemeral range, so that an outgoing connection cannot take
 * one before the server binds it. A process cycles through all ports before it reuses one, and
 * processes start at different offsets. Thread-safe.
 */
public final class FreePorts {
  private static final int FIRST = 10_000;
  private static final int COUNT = 22_000;
  private static final int STRIDE = 997;

  private static final AtomicInteger NEXT =
      new AtomicInteger((int) (ProcessHandle.current().pid() * STRIDE % COUNT));

  private FreePorts() {}

  /** Returns a free port. */
  public static int next() {
    return consecutive(1);
  }

  /** Returns the first of {@code count} consecutive free ports. */
  public static int consecutive(int count) {
    for (int tried = 0; tried < COUNT; tried += count) {
      int first = FIRST + Math.floorMod(NEXT.getAndAdd(count), COUNT);
      if (areFree(first, count)) {
        return first;
      }
    }
    throw new IllegalStateException("no " + count + " consecutive ports are free");
  }

  private static boolean areFree(int first, int count) {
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
