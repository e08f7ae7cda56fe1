package io.rutile.store.snapshot;

import io.rutile.proto.raftserverpb.RaftSnapshotData;

/** The bytes of an outgoing snapshot: its files one after another. Used by one thread. */
public interface SnapshotSource extends AutoCloseable {
  /**
   * Converts the snapshot to the format of Rutile's first release. Call before the first read.
   *
   * @return the new metadata
   */
  RaftSnapshotData toLegacyFormat();

  /** The next chunk of at most {@code maxBytes} bytes, empty at the end. */
  byte[] read(int maxBytes);

  @Override
  void close();
}
