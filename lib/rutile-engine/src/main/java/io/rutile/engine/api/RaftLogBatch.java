package io.rutile.engine.api;

import java.util.List;

/**
 * An atomic batch of changes to the logs of many groups, applied in the order in which they were
 * added. Owned by one thread.
 */
public interface RaftLogBatch {
  /** Serializes entries. */
  interface Encoder<E> {
    /** The number of bytes that {@link #write} writes. */
    int size(E entry);

    void write(E entry, byte[] target, int offset);
  }

  /** For entries that are already serialized. */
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

  /** Appends consecutive entries from {@code firstIndex} on, replacing any older tail. */
  <E> void append(long groupId, long firstIndex, List<E> entries, Encoder<? super E> encoder);

  default void append(long groupId, long firstIndex, List<byte[]> entries) {
    append(groupId, firstIndex, entries, BYTES);
  }

  void putState(long groupId, byte[] state);

  /** Discards the entries below {@code firstKeptIndex}. */
  void compact(long groupId, long firstKeptIndex);

  /** Discards all entries and restarts the log at {@code firstIndex}, as after a snapshot. */
  void reset(long groupId, long firstIndex);

  /** Removes the group's entries and state. */
  void remove(long groupId);

  /** Adds the changes of another batch of the same log, which another thread may have encoded. */
  void addAll(RaftLogBatch other);

  /** Preallocates space for {@code bytes} more bytes. */
  void reserve(long bytes);

  void clear();

  boolean isEmpty();

  long sizeBytes();
}
