package io.rutile.coprocessor.statistics;

import com.google.common.hash.Hashing;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.tipb.FMSketch;
import org.agrona.collections.LongHashSet;

/**
 * A Flajolet-Martin sketch, which estimates the number of distinct values. It keeps only the hashes
 * with enough trailing zero bits to stay within its size.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class DistinctSketch {
  /** The memory per hash, including its copy in the protobuf message. */
  private static final int HASH_BYTES = 64;

  private final MemoryAccount memory = QueryMemory.current().retained();
  private final int maxSize;
  private LongHashSet hashes = new LongHashSet();
  private long mask;
  private long lastHash;
  private int reservedHashes;

  DistinctSketch(long maxSize) {
    this.maxSize = Math.clamp(maxSize, 0, Integer.MAX_VALUE);
  }

  void add(byte[] bytes, int from, int to) {
    lastHash = Hashing.murmur3_128().hashBytes(bytes, from, to - from).asLong();
    add(lastHash);
  }

  /**
   * Adds the previous value again, without rehashing it. This has an effect only while the set
   * exceeds its maximum size.
   */
  void repeatLast() {
    if (hashes.size() > maxSize) {
      add(lastHash);
    }
  }

  private void add(long hash) {
    if ((hash & mask) != 0) {
      return;
    }
    reserve(hashes.size() + 1);
    hashes.add(hash);
    if (hashes.size() > maxSize) {
      mask = mask << 1 | 1;
      hashes.removeIfLong(existing -> (existing & mask) != 0);
    }
  }

  private void reserve(int count) {
    if (count > reservedHashes) {
      memory.reserve((long) HASH_BYTES * (count - reservedHashes));
      reservedHashes = count;
    }
  }

  void copyFrom(DistinctSketch other) {
    reserve(other.hashes.size());
    hashes = new LongHashSet();
    hashes.addAll(other.hashes);
    mask = other.mask;
  }

  FMSketch toProto() {
    FMSketch.Builder sketch = FMSketch.newBuilder().setMask(mask);
    hashes.forEachLong(sketch::addHashset);
    return sketch.build();
  }
}
