package io.rutile.rpc.server;

/** The buffers that gRPC compresses a message into, each twice the size of the last. Stateless. */
final class GzipBuffers {
  static final int LARGEST_BYTES = 1 << 20;
  private static final int FIRST_BYTES = 4 << 10;

  private GzipBuffers() {}

  static long capacity(long compressedBytes) {
    long total = 0;
    for (int next = FIRST_BYTES;
        total < compressedBytes;
        next = Math.min(2 * next, LARGEST_BYTES)) {
      total += next;
    }
    return total;
  }

  /** The capacity for an incompressible message, which gzip makes slightly larger. */
  static long maxCapacity(long uncompressedBytes) {
    return capacity(uncompressedBytes + uncompressedBytes / 1000 + 64);
  }
}
