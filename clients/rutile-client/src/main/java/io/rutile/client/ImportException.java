package io.rutile.client;

/**
 * An {@linkplain Bulk#importFrom import} has stopped midway. The message names the bad line, if
 * there is one, and says what was written.
 */
public final class ImportException extends RutileClientException {
  private final long linesWritten;

  ImportException(String message, long linesWritten, Throwable cause) {
    super(message);
    this.linesWritten = linesWritten;
    initCause(cause);
  }

  /** Returns how many lines from the start of the input are known to be written. */
  public long linesWritten() {
    return linesWritten;
  }
}
