package io.rutile.store.snapshot;

/** Receives the chunks of one incoming snapshot. Used by one thread at a time. */
public interface SnapshotSink {
  /**
   * Appends the next bytes of the snapshot's files.
   *
   * @throws io.rutile.base.error.RutileException if they exceed its declared size or cannot be
   *     written
   */
  void write(byte[] chunk);

  /**
   * Ends the stream, verifies sizes and checksums, and delivers the snapshot to its peer.
   *
   * @throws io.rutile.base.error.RutileException if the snapshot is incomplete or corrupt
   */
  void complete();

  /** Aborts the transfer and deletes its files. */
  void abort();
}
