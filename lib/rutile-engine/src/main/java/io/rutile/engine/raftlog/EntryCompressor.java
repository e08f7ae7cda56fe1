package io.rutile.engine.raftlog;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import io.rutile.engine.zstd.ZstdLibrary;
import java.util.Arrays;

/**
 * Compresses large log entries with zstd. Each entry is compressed by itself, so that reading one
 * never decompresses those of other regions. Immutable.
 */
final class EntryCompressor {
  static final EntryCompressor NONE = new EntryCompressor(0);

  /** Skips Huffman coding of literals, which makes it about as fast as LZ4. */
  private static final int LEVEL = -1;

  private final long thresholdBytes;

  /**
   * @param thresholdBytes the minimum size of an entry to compress; 0 disables compression
   */
  EntryCompressor(long thresholdBytes) {
    this.thresholdBytes = thresholdBytes == 0 ? Long.MAX_VALUE : thresholdBytes;
    if (thresholdBytes > 0) {
      ZstdLibrary.load();
    }
  }

  boolean isEnabled() {
    return thresholdBytes != Long.MAX_VALUE;
  }

  /**
   * Replaces an entry by its compressed form if that saves at least an eighth.
   *
   * @return the entry's new length; {@code length} if it was left alone
   */
  int compress(byte[] buffer, int offset, int length) {
    return length < thresholdBytes ? length : compressLarge(buffer, offset, length);
  }

  private static int compressLarge(byte[] buffer, int offset, int length) {
    byte[] output = new byte[Math.toIntExact(Zstd.compressBound(length))];
    int compressed;
    try (ZstdCompressCtx context = new ZstdCompressCtx().setLevel(LEVEL)) {
      compressed = context.compressByteArray(output, 0, output.length, buffer, offset, length);
    }
    if (compressed > length - length / 8 || compressed >= length) {
      return length;
    }
    System.arraycopy(output, 0, buffer, offset, compressed);
    return compressed;
  }

  /** Decompresses an entry whose checksum has been verified. */
  static byte[] decompress(byte[] buffer, int offset, int length) {
    ZstdLibrary.load();
    return Zstd.decompress(Arrays.copyOfRange(buffer, offset, offset + length));
  }
}
