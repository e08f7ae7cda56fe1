package io.rutile.base.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Writes events on its own thread, so that a hung disk or a full pipe blocks no thread that logs.
 * When the queue overflows, its oldest events are dropped. Logback's own asynchronous appender
 * cannot be flushed without stopping it, which a fatal event and a shutdown need. Safe for use by
 * any thread.
 */
final class BackgroundAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final int QUEUE_EVENTS_MAX = 32_768;
  private static final long FLUSH_SECONDS_MAX = 2;

  private final Appender<ILoggingEvent> target;
  private final ThreadPoolExecutor writer =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(QUEUE_EVENTS_MAX),
          Thread.ofPlatform().name("logger").daemon().factory(),
          new ThreadPoolExecutor.DiscardOldestPolicy());

  BackgroundAppender(Appender<ILoggingEvent> target) {
    this.target = target;
  }

  Appender<ILoggingEvent> target() {
    return target;
  }

  @Override
  protected void append(ILoggingEvent event) {
    event.prepareForDeferredProcessing();
    event.getCallerData(); // only the calling thread can find it
    writer.execute(() -> target.doAppend(event));
    if (Logging.isFatal(event.getMarkerList())) {
      flush(); // the process ends next
    }
  }

  /** Waits until the events so far are written, but not for a disk that hangs. */
  void flush() {
    CountDownLatch written = new CountDownLatch(1);
    writer.execute(written::countDown);
    try {
      if (!written.await(FLUSH_SECONDS_MAX, TimeUnit.SECONDS)) {
        addWarn("timed out flushing the log");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void stop() {
    if (isStarted()) {
      flush();
      super.stop();
      writer.shutdown();
      target.stop();
    }
  }
}
