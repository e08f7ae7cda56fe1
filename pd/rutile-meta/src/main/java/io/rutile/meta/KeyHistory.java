package io.rutile.meta;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The retained versions of one key, in ascending revision order. Immutable, so that readers need no
 * lock: the apply thread replaces the whole history. Version 0 is a tombstone.
 */
final class KeyHistory {
  /** The heap overhead of a version, excluding its key and value. */
  static final int VERSION_OVERHEAD_BYTES = 160;

  /**
   * The heap overhead of a key's entries in {@link MvccState}'s key index, in a snapshot and in the
   * lease table.
   */
  static final int KEY_OVERHEAD_BYTES = 192;

  private static final int CHUNK_BYTES = 32 << 10;

  private final KeyValue[] versions;
  private final long bytes;

  private KeyHistory(KeyValue[] versions) {
    this(
        versions,
        KEY_OVERHEAD_BYTES + Arrays.stream(versions).mapToLong(KeyHistory::heapBytes).sum());
  }

  private KeyHistory(KeyValue[] versions, long bytes) {
    this.versions = versions;
    this.bytes = bytes;
  }

  static long heapBytes(KeyValue version) {
    return (long) VERSION_OVERHEAD_BYTES + version.getKey().size() + version.getValue().size();
  }

  /**
   * Splits a large key or value into small arrays. The G1 collector rounds a large array up to
   * whole heap regions, which can double its size.
   */
  static KeyValue withChunkedBytes(KeyValue version) {
    return version.getSerializedSize() <= CHUNK_BYTES
        ? version
        : version.toBuilder()
            .setKey(splitIntoChunks(version.getKey()))
            .setValue(splitIntoChunks(version.getValue()))
            .build();
  }

  private static ByteString splitIntoChunks(ByteString bytes) {
    List<ByteString> chunks = new ArrayList<>();
    for (int from = 0; from < bytes.size(); from += CHUNK_BYTES) {
      ByteString chunk = bytes.substring(from, Math.min(bytes.size(), from + CHUNK_BYTES));
      chunks.add(UnsafeByteOperations.unsafeWrap(chunk.toByteArray()));
    }
    return ByteString.copyFrom(chunks);
  }

  static KeyHistory of(KeyValue first) {
    return new KeyHistory(new KeyValue[] {first});
  }

  static KeyHistory of(List<KeyValue> versions) {
    return new KeyHistory(versions.toArray(new KeyValue[0]));
  }

  static boolean isDeletion(KeyValue version) {
    return version.getVersion() == 0;
  }

  KeyHistory append(KeyValue version) {
    int last = versions.length - 1;
    if (versions[last].getModRevision() == version.getModRevision()) {
      KeyValue[] replaced = versions.clone();
      replaced[last] = version;
      return new KeyHistory(replaced);
    }
    KeyValue[] extended = Arrays.copyOf(versions, versions.length + 1);
    extended[versions.length] = version;
    return new KeyHistory(extended, bytes + heapBytes(version));
  }

  /** Returns the entry at {@code revision}, or null if the key did not exist then. */
  @Nullable KeyValue at(long revision) {
    int index = indexAt(revision);
    return index < 0 || isDeletion(versions[index]) ? null : versions[index];
  }

  /** Returns the index of the newest version at or below {@code revision}, or -1. */
  private int indexAt(long revision) {
    int low = 0;
    int high = versions.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (versions[middle].getModRevision() <= revision) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** Returns the versions at or above {@code revision}, in ascending order. */
  List<KeyValue> since(long revision) {
    int from = indexAt(revision - 1) + 1;
    return Arrays.asList(versions).subList(from, versions.length);
  }

  Footprint footprint() {
    return Footprint.of(at(Long.MAX_VALUE), bytes);
  }

  List<KeyValue> all() {
    return List.of(versions);
  }

  /**
   * Drops the versions that no read at or above {@code compactRevision} can see. Returns null if
   * none remains.
   */
  @Nullable KeyHistory compact(long compactRevision) {
    int firstKept = indexAt(compactRevision);
    if (firstKept < 0) {
      return this;
    }
    if (isDeletion(versions[firstKept]) && versions[firstKept].getModRevision() < compactRevision) {
      firstKept++;
    }
    if (firstKept == versions.length) {
      return null;
    }
    return firstKept == 0
        ? this
        : new KeyHistory(Arrays.copyOfRange(versions, firstKept, versions.length));
  }
}
