package io.rutile.rpc.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.rutile.base.clock.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs the cryptography of one port's TLS handshakes off the event loops. It takes milliseconds per
 * connection, so a burst of new connections would delay the requests of the open ones.
 *
 * <p>While enough steps are pending to keep the threads busy, the port stops accepting. A burst
 * therefore waits in the kernel's backlog, where it takes no memory of ours and its handshake
 * timeouts have not started. Only steps count, so silent connections hold nothing up.
 *
 * <p>Netty buffers whatever arrives behind a pending step. If that exceeds {@link
 * #MAX_BUFFERED_BYTES}, the event loop runs the step itself. If the client closes first, those
 * bytes are dropped unread.
 *
 * <p>Thread-safe.
 */
public final class TlsHandshakes {
  static final int MAX_BUFFERED_BYTES = 64 << 10;

  private static final int THREADS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

  /** Shared by all ports of the process. */
  private static final ThreadPoolExecutor POOL =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          new DaemonThreads("tls-handshake"));

  private final Executor executor;
  private final int maxPending;
  private final AtomicInteger pending = new AtomicInteger();

  TlsHandshakes(Executor executor, int maxPending) {
    this.executor = executor;
    this.maxPending = maxPending;
  }

  /**
   * @param hasTls whether the port uses TLS. If so, the threads start now, because a later failure
   *     to start one would leave steps pending forever.
   */
  public static TlsHandshakes forPort(boolean hasTls) {
    if (hasTls) {
      POOL.prestartAllCoreThreads();
    }
    return new TlsHandshakes(POOL, 2 * THREADS);
  }

  /** Returns the TLS handler for a connection that the port has accepted. */
  public SslHandler newHandler(SslContext context, Channel connection) {
    Steps steps = new Steps(connection.parent());
    return new SslHandler(context.newEngine(connection.alloc()), steps) {
      @Override
      public void channelRead(ChannelHandlerContext ctx, Object bytes) throws Exception {
        steps.onRead(((ByteBuf) bytes).readableBytes());
        super.channelRead(ctx, bytes);
      }

      @Override
      public void close(ChannelHandlerContext ctx, ChannelPromise promise) throws Exception {
        // Behind a pending step, close_notify is never flushed, and would delay a shutdown.
        if (handshakeFuture().isDone()) {
          super.close(ctx, promise);
        } else {
          ctx.close(promise);
        }
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) throws Exception {
        // A step can fail after its client has left, when no handler remains to take the error.
        if (!ctx.isRemoved()) {
          super.exceptionCaught(ctx, cause);
        }
      }
    };
  }

  private void addPending(int delta, Channel listener) {
    pending.addAndGet(delta);
    try {
      // From another thread, Netty's NIO transport may apply a pause after a later resume.
      listener.eventLoop().execute(() -> listener.config().setAutoRead(pending.get() < maxPending));
    } catch (RejectedExecutionException e) {
      // The listener's event loop has stopped, so there is nothing left to accept.
    }
  }

  /** The steps of one connection, of which Netty submits one at a time, on the event loop. */
  final class Steps implements Executor {
    private final Channel listener;

    /** Set until the step has finished. Written under the monitor. */
    private volatile @Nullable Runnable step;

    /** Owned by the event loop. */
    private long bufferedBytes;

    Steps(Channel listener) {
      this.listener = listener;
    }

    @Override
    public synchronized void execute(Runnable next) {
      step = next;
      bufferedBytes = 0;
      addPending(1, listener);
      executor.execute(this::finishStep);
    }

    void onRead(int bytes) {
      if (step != null) {
        bufferedBytes += bytes;
        if (bufferedBytes > MAX_BUFFERED_BYTES) {
          finishStep();
        }
      }
    }

    /** Runs the step, or waits for the thread that is running it. */
    private synchronized void finishStep() {
      Runnable current = step;
      if (current != null) {
        try {
          current.run();
        } finally {
          step = null;
          addPending(-1, listener);
        }
      }
    }
  }
}
