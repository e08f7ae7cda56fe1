package io.rutile.engine.api;

import java.util.List;

/**
 * Changes to the logs of many groups that become durable together, all or none, in the order in
 * which they were added. Owned by one thread.
 */
public interface RaftLogBatch {
  /** Writes entries of some type as bytes. */
  interface Encoder<E> {
    /** Bytes that {@link #write} writes. */
    int size(E entry);

    void write(E entry, byte[] target, int offset);
  }

  /** For entries that are bytes already. */
  Encoder<byte[]> BYTES =
      new Encoder<>() {
        @Override
        public int size(byte[] entry) {
          return entry.length;
        }

        @Override
        public void write(byte[] entry, byte[] target, int offset) {
          System.arraycopy(entry, 0, target, offset, entry.length);
        }
      };

  /**
   * Appends entries at {@code firstIndex}, firstIndex + 1, ...; replaces an older tail from there.
   */
  <E> void append(long groupId, long firstIndex, List<E> entries, Encoder<? super E> encoder);

  default void append(long groupId, long firstIndex, List<byte[]> entries) {
    append(groupId, firstIndex, entries, BYTES);
  }

  void putState(long groupId, byte[] state);

  /** Forgets entries below {@code firstKeptIndex}. */
  void compact(long groupId, long firstKeptIndex);

  /** Drops all entries and starts anew at {@code firstIndex}, as after a snapshot. */
  void reset(long groupId, long firstIndex);

  /** Forgets the group altogether. */
  void remove(long groupId);

  /** Adds the changes of another batch of the same log, which another thread may have encoded. */
  void addAll(RaftLogBatch other);

  /** Makes room for that many more bytes, which saves growing in steps. */
  void reserve(long bytes);

  /** Forgets what was added. */
  void clear();

  boolean isEmpty();

  long sizeBytes();
}
