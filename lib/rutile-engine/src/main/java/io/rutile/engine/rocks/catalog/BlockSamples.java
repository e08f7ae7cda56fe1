package io.rutile.engine.rocks.catalog;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.rocks.ffi.PerfContext;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.ReadOptions;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * Measures how well a range of an SST file compresses, by sampling a few blocks at its start,
 * middle and end. The sizes of blocks on disk come from RocksDB's thread-local perf counters, so no
 * samples can be taken on a virtual thread. Owned by one thread.
 */
final class BlockSamples {
  private static final int BLOCKS_PER_SAMPLE = 2;

  /** Ends a sample after this many bytes, in case no block boundary is detected. */
  private static final long MAX_RAW_BYTES = 1 << 20;

  private final SstFileReaderIterator entries;
  private final byte[] start;
  private final byte[] end;
  private final List<SstSummary> samples = new ArrayList<>();

  private BlockSamples(SstFileReaderIterator entries, byte[] start, byte[] end) {
    this.entries = entries;
    this.start = start;
    this.end = end;
  }

  /** Up to three samples of [start, end); none if it holds too few whole blocks. */
  static List<SstSummary> of(SstFileReader file, byte[] start, byte[] end) {
    try (ReadOptions reads = new ReadOptions().setFillCache(false);
        SstFileReaderIterator entries = file.newIterator(reads)) {
      return new BlockSamples(entries, start, end).collectSamples();
    }
  }

  private List<SstSummary> collectSamples() {
    entries.seek(start);
    if (!isInRange()) {
      return samples;
    }
    byte[] first = entries.key();
    sample(entries::next);
    entries.seekForPrev(end);
    if (entries.isValid() && !isInRange()) {
      entries.prev();
    }
    if (isInRange()) {
      byte[] last = entries.key();
      sample(entries::prev);
      entries.seek(midpoint(first, last));
      sample(entries::next);
    }
    return samples;
  }

  /**
   * Takes one sample. It starts at the next block boundary, because the current block may contain
   * data outside the range.
   */
  private void sample(Runnable step) {
    long startReadBytes = PerfContext.readCounters().blockReadBytes();
    long previousReadBytes = startReadBytes;
    long walkedBytes = 0;
    long rawBytes = 0;
    long puts = 0;
    int blocks = 0;
    while (isInRange() && walkedBytes < MAX_RAW_BYTES) {
      long bytes = (long) entries.key().length + Long.BYTES + entries.value().length;
      walkedBytes += bytes;
      if (blocks > 0) {
        rawBytes += bytes;
        puts++;
      }
      step.run();
      long readBytes = PerfContext.readCounters().blockReadBytes();
      if (readBytes != previousReadBytes && blocks++ == BLOCKS_PER_SAMPLE) {
        samples.add(new SstSummary(previousReadBytes - startReadBytes, rawBytes, puts, 0));
        return;
      }
      previousReadBytes = readBytes;
    }
  }

  private boolean isInRange() {
    return entries.isValid() && Bytes.inRange(entries.key(), start, end);
  }

  /** Returns the key halfway between two keys, treating them as base-256 fractions. */
  private static byte[] midpoint(byte[] low, byte[] high) {
    int length = Math.max(low.length, high.length);
    byte[] mean =
        new BigInteger(1, Arrays.copyOf(low, length))
            .add(new BigInteger(1, Arrays.copyOf(high, length)))
            .shiftRight(1)
            .setBit(length * Byte.SIZE)
            .toByteArray();
    return Arrays.copyOfRange(mean, 1, mean.length);
  }
}
