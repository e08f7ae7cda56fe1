package io.rutile.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.rutile.client.internal.route.ScanSpec;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/** Tests the effect of forged and corrupt page tokens on a scan. */
class PageRequestTest {
  private static final List<Bytes> KEYS =
      List.of("", "\0", "a", "b", "b\0", "bb", "c", "c\0", "d").stream().map(Bytes::of).toList();

  private static ScanSpec scan(Range range) {
    return new ScanSpec(range.start().array(), range.end().array(), false, false, Long.MAX_VALUE);
  }

  private static String withValidChecksum(int direction, Bytes key) {
    ByteBuffer token = ByteBuffer.allocate(key.size() + 5).put((byte) direction).put(key.array());
    CRC32 crc = new CRC32();
    crc.update(token.array(), 0, token.position());
    return Base64.getUrlEncoder().encodeToString(token.putInt((int) crc.getValue()).array());
  }

  @Test
  void aTokenCanOnlyNarrowTheRange() {
    int accepted = 0;
    for (Bytes start : List.of(Bytes.EMPTY, Bytes.of("b"))) {
      Range range = Range.of(start, Bytes.of("c"));
      for (int i = 0; i < 4 * KEYS.size(); i++) {
        ScanSpec spec;
        try {
          spec =
              new PageRequest(scan(range), 1, withValidChecksum(i % 4, KEYS.get(i / 4))).toScan();
        } catch (IllegalArgumentException e) {
          continue;
        }
        accepted++;
        Range narrowed = Range.of(Bytes.wrap(spec.start()), Bytes.wrap(spec.end()));
        assertThat(KEYS).filteredOn(narrowed::contains).allMatch(range::contains);
      }
    }
    assertThat(accepted).isEqualTo(2 * (6 + 4));
  }

  @Test
  void rejectsACorruptToken() {
    ScanSpec all = scan(Range.all());
    KeyValue entry = new KeyValue(Bytes.fromHex("fbff3e3f"), Bytes.EMPTY);
    String token = new PageRequest(all, 1, null).toPage(List.of(entry, entry)).next().orElseThrow();

    assertThat(token).matches("[\\w-]+");
    for (String corrupt :
        List.of(token.substring(0, 8), token + "AA", "B" + token.substring(1), "?", "A")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> new PageRequest(all, 1, corrupt))
          .withMessage("malformed page token");
    }
  }

  @Test
  void rangeBeforeContainsExactlyTheKeysBelowTheBound() {
    for (Range range : List.of(Range.all(), Range.of(Bytes.of("b"), Bytes.of("c")))) {
      for (Bytes bound : KEYS) {
        assertThat(KEYS.stream().filter(range.before(bound)::contains).toList())
            .isEqualTo(
                KEYS.stream().filter(k -> range.contains(k) && k.compareTo(bound) < 0).toList());
      }
    }
  }
}
