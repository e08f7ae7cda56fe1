package io.rutile.coprocessor.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.rutile.base.testing.Seeds;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IntGroupTableTest {
  @Seeds(3)
  void eachKeyKeepsItsGroup(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    IntGroupTable table = new IntGroupTable();
    Map<Long, Integer> expected = new HashMap<>();
    long stride = 1L << random.nextInt(50);
    for (int i = 0; i < 20_000; i++) {
      Long number = random.nextInt(50) == 0 ? null : (long) random.nextInt(5000) * stride;
      int next = expected.size();
      int group = number == null ? table.findNull(next) : table.find(number, next);
      expected.putIfAbsent(number, next);
      assertEquals(expected.get(number), group);
    }
    assertThat(probeHits(table, expected, stride)).isPositive();
  }

  /** The hit rate depends on the stride: multiples of 32, for example, collide more often. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 10, 1L << 20, 1L << 32, 1L << 49})
  void probeFindsMostKeys(long stride) {
    IntGroupTable table = new IntGroupTable();
    Map<Long, Integer> expected = new HashMap<>();
    for (int group = 0; group < 5000; group++) {
      assertEquals(group, table.find(group * stride, group));
      expected.put(group * stride, group);
    }
    assertThat(probeHits(table, expected, stride)).isGreaterThan(expected.size() / 2);
  }

  /** Checks that a probe finds the right group or none, and returns the number of hits. */
  private static int probeHits(IntGroupTable table, Map<Long, Integer> expected, long stride) {
    long[] numbers = LongStream.range(0, 6000).map(number -> number * stride).toArray();
    int[] groups = new int[numbers.length];
    table.probe(numbers, numbers.length, groups);
    int found = 0;
    for (int i = 0; i < numbers.length; i++) {
      if (groups[i] >= 0) {
        assertEquals(expected.get(numbers[i]), groups[i]);
        found++;
      }
    }
    return found;
  }
}
