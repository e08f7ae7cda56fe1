package io.rutile.store.snapshot;

import io.rutile.proto.raftserverpb.RaftSnapshotData;

/** The bytes of an outgoing snapshot: its files one after another. Used by one thread. */
public interface SnapshotSource extends AutoCloseable {
  /**
   * Changes the snapshot, before any of it is read, into what stores of Rutile's first release
   * take.
   *
   * @return the description that belongs to it
   */
  RaftSnapshotData toFirstForm();

  long totalBytes();

  /** The next chunk of at most {@code maxBytes} bytes, empty at the end. */
  byte[] read(int maxBytes);

  @Override
  void close();
}
