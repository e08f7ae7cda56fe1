package io.rutile.verify.pairs;

/** TiKV's checksum of rows: their number, and the XOR of the CRC-64/XZ of each key and value. */
public record Checksum(long rows, long crc) {
  static final Checksum EMPTY = new Checksum(0, 0);

  private static final long POLYNOMIAL = 0xC96C5795D7870F42L;

  static Checksum of(String key, String value) {
    String bytes = key + value;
    long crc = -1;
    for (int i = 0; i < bytes.length(); i++) {
      crc ^= bytes.charAt(i);
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc >>> 1) ^ (-(crc & 1) & POLYNOMIAL);
      }
    }
    return new Checksum(1, ~crc);
  }

  Checksum plus(Checksum other) {
    return new Checksum(rows + other.rows, crc ^ other.crc);
  }
}
