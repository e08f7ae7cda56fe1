package io.rutile.client.internal.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReadSetTest {
  private static final int KEYS = 4;

  /** A range, or a single key if {@code to} is {@code from}. */
  private record Read(int from, int to) {}

  @Test
  void anyThreeReadsCoverEachOfTheirKeysExactlyOnce() {
    List<Read> all = new ArrayList<>();
    for (int from = 0; from < KEYS; from++) {
      for (int to = from; to <= KEYS; to++) {
        all.add(new Read(from, to));
      }
    }
    for (Read first : all) {
      for (Read second : all) {
        all.forEach(third -> checkCoverage(List.of(first, second, third)));
      }
    }
  }

  private static void checkCoverage(List<Read> sequence) {
    ReadSet reads = new ReadSet(Long.MAX_VALUE);
    long[] expected = new long[KEYS];
    for (Read read : sequence) {
      if (read.from() == read.to()) {
        reads.add(key(read.from()));
      } else {
        reads.add(new KeyRange(key(read.from()), read.to() == KEYS ? Bytes.EMPTY : key(read.to())));
      }
      Arrays.fill(expected, read.from(), Math.max(read.to(), read.from() + 1), 1);
    }

    ReadSet.ReadsToValidate result = reads.excludingWritten(Set.of());
    long[] covered = new long[KEYS];
    Arrays.setAll(
        covered,
        i ->
            result.ranges().stream()
                .filter(r -> Bytes.inRange(key(i), r.start(), r.end()))
                .count());
    result.keys().forEach(key -> covered[key[0]]++);
    assertThat(covered).as("%s", sequence).isEqualTo(expected);
  }

  @Test
  void aGrowingScanTakesConstantSpace() {
    ReadSet reads = new ReadSet(200);
    for (int i = 1; i < 100; i++) {
      reads.add(new KeyRange(key(0), key(i)));
    }

    assertThat(reads.excludingWritten(Set.of()).ranges())
        .containsExactly(new KeyRange(key(0), key(99)));
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) number};
  }
}
