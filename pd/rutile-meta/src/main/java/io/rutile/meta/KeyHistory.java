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
  static final int VERSION_BYTES = 160;

  /** The heap overhead of a key's entries in the map, in a snapshot and in the lease table. */
  static final int KEY_BYTES = 192;

  private static final int PIECE_BYTES = 32 << 10;

  private final KeyValue[] versions;
  private final long bytes;

  private KeyHistory(KeyValue[] versions) {
    this(versions, KEY_BYTES + Arrays.stream(versions).mapToLong(KeyHistory::weight).sum());
  }

  private KeyHistory(KeyValue[] versions, long bytes) {
    this.versions = versions;
    this.bytes = bytes;
  }

  static long weight(KeyValue version) {
    return (long) VERSION_BYTES + version.getKey().size() + version.getValue().size();
  }

  /**
   * Splits a large key or value into small arrays. G1 rounds a large array up to whole regions,
   * which can double its size.
   */
  static KeyValue packed(KeyValue version) {
    return version.getSerializedSize() <= PIECE_BYTES
        ? version
        : version.toBuilder()
            .setKey(inPieces(version.getKey()))
            .setValue(inPieces(version.getValue()))
            .build();
  }

  private static ByteString inPieces(ByteString bytes) {
    List<ByteString> pieces = new ArrayList<>();
    for (int from = 0; from < bytes.size(); from += PIECE_BYTES) {
      ByteString piece = bytes.substring(from, Math.min(bytes.size(), from + PIECE_BYTES));
      pieces.add(UnsafeByteOperations.unsafeWrap(piece.toByteArray()));
    }
    return ByteString.copyFrom(pieces);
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
    return new KeyHistory(extended, bytes + weight(version));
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
    int keep = indexAt(compactRevision);
    if (keep < 0) {
      return this;
    }
    if (isDeletion(versions[keep]) && versions[keep].getModRevision() < compactRevision) {
      keep++;
    }
    if (keep == versions.length) {
      return null;
    }
    return keep == 0 ? this : new KeyHistory(Arrays.copyOfRange(versions, keep, versions.length));
  }
}
