package io.rutile.backup.storage;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Aborts an upload that the server has stopped reading. Sockets have no write timeout, but
 * interrupting a virtual thread closes the socket that it is blocked on, even under TLS. An upload
 * that keeps making progress has no time limit. Handles one upload at a time.
 */
final class UploadWatchdog {
  private final Duration timeout;
  private final AtomicBoolean progressed = new AtomicBoolean();

  UploadWatchdog(Duration timeout) {
    this.timeout = timeout;
  }

  /** Wraps the body of the upload. Each read from it counts as progress. */
  InputStream watch(InputStream body) {
    return new FilterInputStream(body) {
      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        progressed.set(true);
        return in.read(buffer, offset, length);
      }
    };
  }

  /**
   * Runs the upload.
   *
   * @throws SocketTimeoutException if the upload stalls; thrown between one and two timeouts after
   *     the last progress
   */
  <T> T run(Callable<T> upload) throws IOException {
    FutureTask<T> task = new FutureTask<>(upload);
    Thread sender = Thread.ofVirtual().name("upload").start(task);
    try {
      while (!sender.join(timeout)) {
        if (!progressed.getAndSet(false)) {
          sender.interrupt();
          sender.join(); // Wait for the sender to stop, because a retry reads the same file.
          throw new SocketTimeoutException(
              "the upload made no progress for " + timeout.toSeconds() + " s");
        }
      }
      return task.get();
    } catch (InterruptedException e) {
      sender.interrupt();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the upload was interrupted");
    } catch (ExecutionException e) {
      throw switch (e.getCause()) {
        case IOException failure -> failure;
        case RuntimeException failure -> throw failure;
        case Error error -> throw error;
        case null, default -> new IOException(e);
      };
    }
  }
}
