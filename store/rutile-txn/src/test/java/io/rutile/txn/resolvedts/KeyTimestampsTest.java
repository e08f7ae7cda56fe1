package io.rutile.txn.resolvedts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.Numbers;
import io.rutile.base.testing.Seeds;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class KeyTimestampsTest {
  private final KeyTimestamps map = new KeyTimestamps();

  @Seeds(3)
  void behavesLikeAHashMapWhileItGrowsAndShrinks(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Map<ByteBuffer, Long> model = new HashMap<>();
    for (int keys : new int[] {3, 40, 3_000}) {
      for (int putPercent : new int[] {90, 50, 5, 50}) {
        for (int step = 0; step < 8_000; step++) {
          byte[] key = key(random.nextInt(keys));
          if (random.nextInt(100) < putPercent) {
            long timestamp = random.nextLong();
            assertThat(map.put(key, timestamp))
                .isEqualTo(optional(model.put(ByteBuffer.wrap(key), timestamp)));
          } else {
            assertThat(map.remove(key)).isEqualTo(optional(model.remove(ByteBuffer.wrap(key))));
          }
        }
        Map<ByteBuffer, Long> contents = new HashMap<>();
        map.forEach((key, timestamp) -> contents.put(ByteBuffer.wrap(key), timestamp));
        assertThat(contents).isEqualTo(model).hasSize(map.size());
      }
    }
  }

  @Test
  void memoryFollowsTheLiveEntries() {
    int keys = 200_000;
    for (int i = 0; i < keys; i++) {
      map.put(Numbers.longBytes(i), i);
    }
    assertThat(map.bytes()).isBetween(20L * keys, 70L * keys);

    for (int i = 1; i < keys; i++) {
      assertThat(map.remove(Numbers.longBytes(i))).hasValue(i);
    }
    assertThat(map.bytes()).isLessThan(256 << 10);

    map.remove(Numbers.longBytes(0));
    assertThat(map.bytes()).isZero();
  }

  /** The keys include an empty one and one larger than a page. */
  private static byte[] key(int number) {
    int length = number == 0 ? 0 : number == 1_000 ? 70_000 : Long.BYTES + number % 90;
    return Arrays.copyOf(Numbers.longBytes(number), length);
  }

  private static OptionalLong optional(Long value) {
    return value == null ? OptionalLong.empty() : OptionalLong.of(value);
  }
}
