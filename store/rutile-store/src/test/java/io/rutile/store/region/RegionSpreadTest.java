package io.rutile.store.region;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegionSpreadTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 4, 5, 6, 8, 256, 1000})
  void threadsGetEqualSharesWhateverTheSpacingOfIds(int spacing) {
    for (int threads = 2; threads <= 16; threads++) {
      int[] regions = new int[threads];
      for (long i = 0; i < 200L * threads; i++) {
        regions[RegionSpread.indexOf(1002 + i * spacing, threads)]++;
      }
      assertThat(Arrays.stream(regions)).allMatch(share -> Math.abs(share - 200) <= 20);
    }
  }
}
