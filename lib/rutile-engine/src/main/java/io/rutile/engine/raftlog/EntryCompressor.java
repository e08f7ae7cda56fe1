package io.rutile.engine.raftlog;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import io.rutile.engine.zstd.ZstdLibrary;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Compresses large log entries with zstd. Each entry is compressed by itself, so that reading one
 * never decompresses those of other regions. Thread-safe.
 */
final class EntryCompressor implements AutoCloseable {
  /** Stores every entry as it is. */
  static final EntryCompressor NONE = new EntryCompressor(0);

  /** Skips Huffman coding of literals, which makes it about as fast as LZ4. */
  private static final int LEVEL = -1;

  private static final int RETAINED_BYTES = 1 << 20;

  private final long thresholdBytes;
  private @Nullable ZstdCompressCtx context;
  private byte[] retained = new byte[0];

  /**
   * @param thresholdBytes size from which entries are compressed; 0 for none
   */
  EntryCompressor(long thresholdBytes) {
    this.thresholdBytes = thresholdBytes == 0 ? Long.MAX_VALUE : thresholdBytes;
    if (thresholdBytes > 0) {
      ZstdLibrary.load();
      context = new ZstdCompressCtx().setLevel(LEVEL);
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

  private synchronized int compressLarge(byte[] buffer, int offset, int length) {
    if (context == null) {
      return length;
    }
    int bound = Math.toIntExact(Zstd.compressBound(length));
    byte[] output = bound <= retained.length ? retained : new byte[bound];
    if (bound <= RETAINED_BYTES) {
      retained = output;
    }
    int compressed = context.compressByteArray(output, 0, output.length, buffer, offset, length);
    if (compressed > length - length / 8 || compressed >= length) {
      return length;
    }
    System.arraycopy(output, 0, buffer, offset, compressed);
    return compressed;
  }

  /** The original of a compressed entry whose checksum has been verified. */
  static byte[] decompress(byte[] buffer, int offset, int length) {
    ZstdLibrary.load();
    return Zstd.decompress(Arrays.copyOfRange(buffer, offset, offset + length));
  }

  @Override
  public synchronized void close() {
    if (context != null) {
      context.close();
      context = null;
    }
  }
}
