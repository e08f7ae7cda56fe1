package io.rutile.client;

import io.rutile.client.internal.route.ScanSpec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Turns a page token into a scan, and that scan's entries into a {@link Page}. Immutable.
 *
 * <p>A token is a direction, a boundary key and their CRC-32, in URL-safe Base64. The checksum only
 * detects accidental corruption. A forged token is harmless, because the boundary can only narrow
 * the scan's range.
 */
final class PageRequest {
  /** The page starts at the boundary. */
  private static final byte ASCENDING = 1;

  /** The page ends just below the boundary. */
  private static final byte DESCENDING = 2;

  private final ScanSpec scan;
  private final int size;
  private final boolean descending;

  /** Null on the first page, and never empty. */
  private final byte @Nullable [] boundary;

  PageRequest(ScanSpec scan, int size, @Nullable String token) {
    if (size <= 0) {
      throw new IllegalArgumentException("page size must be positive: " + size);
    }
    if (scan.limit() != Long.MAX_VALUE) {
      throw new IllegalStateException("a scan with a limit cannot be read in pages");
    }
    this.scan = scan;
    this.size = size;
    if (token == null || token.isEmpty()) {
      descending = scan.reverse();
      boundary = null;
      return;
    }
    byte[] bytes = decode(token);
    descending = bytes[0] == DESCENDING;
    boundary = Arrays.copyOfRange(bytes, 1, bytes.length - Integer.BYTES);
    if (Arrays.compareUnsigned(boundary, scan.start()) < 0
        || (scan.end().length > 0 && Arrays.compareUnsigned(boundary, scan.end()) > 0)) {
      throw new IllegalArgumentException("the page token belongs to another range");
    }
  }

  /**
   * Returns the scan for this page. It starts at the boundary, and reads one extra entry to detect
   * whether another page follows.
   */
  ScanSpec toScan() {
    byte[] start = boundary == null || descending ? scan.start() : boundary;
    byte[] end = boundary == null || !descending ? scan.end() : boundary;
    return new ScanSpec(start, end, descending, scan.keysOnly(), size + 1L);
  }

  Page toPage(List<KeyValue> scanned) {
    List<KeyValue> entries = new ArrayList<>(scanned.subList(0, Math.min(size, scanned.size())));
    Optional<String> forwardToken = Optional.empty();
    if (scanned.size() > size) {
      byte[] last = entries.get(size - 1).key().array();
      forwardToken =
          Optional.of(
              descending
                  ? encode(DESCENDING, last)
                  : encode(ASCENDING, io.rutile.base.bytes.Bytes.next(last)));
    }
    Optional<String> backwardToken =
        Optional.ofNullable(boundary).map(key -> encode(descending ? ASCENDING : DESCENDING, key));
    if (descending == scan.reverse()) {
      return new Page(entries, forwardToken, backwardToken);
    }
    Collections.reverse(entries);
    return new Page(entries, backwardToken, forwardToken);
  }

  private static String encode(byte direction, byte[] key) {
    ByteBuffer token = ByteBuffer.allocate(1 + key.length + Integer.BYTES).put(direction).put(key);
    token.putInt(checksum(token.array()));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(token.array());
  }

  private static byte[] decode(String token) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(token);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("malformed page token", e);
    }
    if (bytes.length <= 1 + Integer.BYTES
        || (bytes[0] != ASCENDING && bytes[0] != DESCENDING)
        || ByteBuffer.wrap(bytes).getInt(bytes.length - Integer.BYTES) != checksum(bytes)) {
      throw new IllegalArgumentException("malformed page token");
    }
    return bytes;
  }

  private static int checksum(byte[] token) {
    CRC32 crc = new CRC32();
    crc.update(token, 0, token.length - Integer.BYTES);
    return (int) crc.getValue();
  }
}
