package io.rutile.rpc.http;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.rutile.base.clock.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the cryptography of one port's TLS handshakes off the event loops. It takes milliseconds per
 * connection, so a burst of new connections would delay the requests of the open ones.
 *
 * <p>While enough steps are pending to keep the threads busy, the port stops accepting. A burst
 * therefore waits in the kernel's backlog, where it takes no memory of ours and its handshake
 * timeouts have not started. Only steps count, so silent connections hold nothing up.
 *
 * <p>Thread-safe.
 */
public final class TlsHandshakes {
  private static final int THREADS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
  private static final int IDLE_SECONDS = 10;

  /** Shared by all ports of the process. Its threads exit when idle, so it needs no closing. */
  private static final Executor POOL = createPool();

  private final Executor executor;
  private final int maxPending;

  // Guarded by the monitor.
  private int pending;

  public TlsHandshakes() {
    this(POOL, 2 * THREADS);
  }

  TlsHandshakes(Executor executor, int maxPending) {
    this.executor = executor;
    this.maxPending = maxPending;
  }

  private static Executor createPool() {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DaemonThreads("tls-handshake"));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Returns the TLS handler for a connection that the port has accepted. */
  public SslHandler newHandler(SslContext context, Channel connection) {
    return context.newHandler(connection.alloc(), step -> submit(step, connection.parent()));
  }

  void submit(Runnable step, Channel listener) {
    addPending(1, listener);
    executor.execute(() -> {
      try {
        step.run();
      } finally {
        addPending(-1, listener);
      }
    });
  }

  private synchronized void addPending(int delta, Channel listener) {
    pending += delta;
    try {
      listener.config().setAutoRead(pending < maxPending);
    } catch (RejectedExecutionException e) {
      // The listener's event loop has stopped, so there is nothing left to accept.
    }
  }
}
