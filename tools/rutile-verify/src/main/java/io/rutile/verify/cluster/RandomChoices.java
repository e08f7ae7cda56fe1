package io.rutile.verify.cluster;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/** Picks random elements from lists. */
final class RandomChoices {
  private RandomChoices() {}

  static <T> T oneOf(SplittableRandom random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns between one and {@code max} distinct choices, in random order. */
  static <T> List<T> someOf(SplittableRandom random, List<T> choices, int max) {
    List<T> shuffled = new ArrayList<>(choices);
    Collections.shuffle(shuffled, random);
    return List.copyOf(shuffled.subList(0, 1 + random.nextInt(Math.min(max, choices.size()))));
  }
}
