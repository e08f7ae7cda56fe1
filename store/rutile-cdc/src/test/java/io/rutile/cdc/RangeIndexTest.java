package io.rutile.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RangeIndexTest {
  @Test
  void findsWhatALinearSearchFinds() {
    for (long seed = 0; seed < 300; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      List<KeyRange> ranges =
          Stream.generate(() -> new KeyRange(key(random), key(random)))
              .limit(random.nextInt(20))
              .toList();
      byte[] key = key(random);
      List<KeyRange> found = new ArrayList<>();
      new RangeIndex<>(ranges, range -> range).forEachContaining(key, found::add);
      assertThat(found)
          .as("seed %d", seed)
          .containsExactlyInAnyOrderElementsOf(
              ranges.stream()
                  .filter(range -> Bytes.inRange(key, range.start(), range.end()))
                  .toList());
    }
  }

  private static byte[] key(SplittableRandom random) {
    return random.nextInt(8) == 0 ? Bytes.EMPTY : new byte[] {(byte) (random.nextInt(12) * 20)};
  }
}
