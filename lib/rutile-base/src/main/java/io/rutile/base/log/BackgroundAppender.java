package io.rutile.base.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.event.KeyValuePair;

/**
 * Writes events on its own thread, so that a hung disk or a full pipe does not block the threads
 * that log. Events that do not fit in the queue are dropped and counted in a later warning.
 * Logback's own asynchronous appender is unsuitable: a fatal event and a shutdown need a flush, and
 * it cannot be flushed without being stopped. Thread-safe.
 */
final class BackgroundAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final long MAX_QUEUE_BYTES = 16L << 20;

  /** An event's heap overhead beyond its strings, mostly the caller's stack frames. */
  private static final int EVENT_OVERHEAD_BYTES = 1024;

  private static final long FLUSH_TIMEOUT_SECONDS = 2;

  private final Appender<ILoggingEvent> target;
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private final ThreadPoolExecutor writer =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("logger").daemon().factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  BackgroundAppender(Appender<ILoggingEvent> target) {
    this.target = target;
  }

  Appender<ILoggingEvent> target() {
    return target;
  }

  @Override
  protected void append(ILoggingEvent event) {
    boolean fatal = Logging.isFatal(event.getMarkerList());
    if (!fatal && queuedBytes.get() >= MAX_QUEUE_BYTES) {
      dropped.incrementAndGet();
      return;
    }
    event.prepareForDeferredProcessing();
    event.getCallerData(); // only available on the calling thread
    long bytes = sizeOf(event);
    queuedBytes.addAndGet(bytes);
    writer.execute(() -> write(event, bytes));
    if (fatal) {
      flush(); // the process is about to exit
    }
  }

  private static long sizeOf(ILoggingEvent event) {
    long bytes = EVENT_OVERHEAD_BYTES + (long) String.valueOf(event.getFormattedMessage()).length();
    List<KeyValuePair> fields = event.getKeyValuePairs();
    for (KeyValuePair field : fields == null ? List.<KeyValuePair>of() : fields) {
      bytes += field.value instanceof CharSequence text ? text.length() : 0;
    }
    return bytes;
  }

  private void write(ILoggingEvent event, long bytes) {
    target.doAppend(event);
    long droppedCount =
        queuedBytes.addAndGet(-bytes) < MAX_QUEUE_BYTES / 2 ? dropped.getAndSet(0) : 0;
    if (droppedCount > 0) {
      ((LoggerContext) getContext())
          .getLogger(BackgroundAppender.class)
          .atWarn()
          .addKeyValue("events", droppedCount)
          .log("dropped log events because the log could not be written fast enough");
    }
  }

  /** Waits, with a timeout, until the queued events are written. */
  void flush() {
    CountDownLatch written = new CountDownLatch(1);
    writer.execute(written::countDown);
    try {
      if (!written.await(FLUSH_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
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
