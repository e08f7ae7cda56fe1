package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.KeyValue;
import io.rutile.client.Page;
import io.rutile.client.Range;
import io.rutile.client.Scan;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Compares scans of random ranges with a sorted map. */
final class ScanChecks {
  private static final byte[] ALPHABET = {0, 1, 'a', 'f', 'm', 'z', (byte) 0xFF};

  private ScanChecks() {}

  static SplittableRandom random() {
    return new SplittableRandom(FirstSeed.get());
  }

  static Bytes key(Bytes prefix, SplittableRandom random) {
    byte[] suffix = new byte[random.nextInt(5)];
    for (int i = 0; i < suffix.length; i++) {
      suffix[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
    return prefix.concat(Bytes.of(suffix));
  }

  static NavigableMap<Bytes, Bytes> entries(Bytes prefix, SplittableRandom random, int count) {
    NavigableMap<Bytes, Bytes> entries = new TreeMap<>();
    while (entries.size() < count) {
      entries.put(key(prefix, random), Bytes.of("v".repeat(random.nextInt(300))));
    }
    return entries;
  }

  /**
   * Checks random scans against the model. Under the prefix, the reader must have no keys other
   * than the model's.
   */
  static void check(
      KeyReader reader, Bytes prefix, NavigableMap<Bytes, Bytes> model, SplittableRandom random) {
    for (int i = 0; i < 24; i++) {
      Bytes one = key(prefix, random);
      Bytes other = key(prefix, random);
      Range range =
          i < 8 || one.equals(other)
              ? Range.prefix(prefix)
              : one.compareTo(other) < 0 ? Range.of(one, other) : Range.of(other, one);
      boolean reverse = i % 2 == 1;
      boolean keysOnly = i % 3 == 2;
      long limit = i % 4 < 2 ? Long.MAX_VALUE : random.nextInt(200);
      Scan scan = reader.scan(range).limit(limit);
      scan = reverse ? scan.reverse() : scan;
      List<KeyValue> expected =
          (reverse ? model.descendingMap() : model)
              .entrySet().stream()
                  .filter(entry -> range.contains(entry.getKey()))
                  .limit(limit)
                  .map(e -> new KeyValue(e.getKey(), keysOnly ? Bytes.EMPTY : e.getValue()))
                  .toList();
      assertThat((keysOnly ? scan.keysOnly() : scan).stream().toList())
          .as("%s, reverse %s, limit %d", range, reverse, limit)
          .isEqualTo(expected);
      if (limit == Long.MAX_VALUE) {
        checkPages(keysOnly ? scan.keysOnly() : scan, expected, 10 + random.nextInt(50));
      }
    }
  }

  /** Pages forward to the end, and back to the start. */
  private static void checkPages(Scan scan, List<KeyValue> expected, int size) {
    List<Page> pages = new ArrayList<>(List.of(scan.page(size, null)));
    while (pages.getLast().next().isPresent()) {
      pages.add(scan.page(size, pages.getLast().next().orElseThrow()));
    }
    assertThat(pages.stream().flatMap(page -> page.entries().stream()).toList())
        .isEqualTo(expected);
    assertThat(pages).hasSize(Math.max(1, Math.ceilDiv(expected.size(), size)));
    Page page = pages.removeLast();
    while (!pages.isEmpty()) {
      page = scan.page(size, page.previous().orElseThrow());
      assertThat(page.entries()).isEqualTo(pages.removeLast().entries());
      assertThat(page.next()).isPresent();
    }
    assertThat(page.previous()).isEmpty();
  }
}
