package io.rutile.base.collect;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** List operations for hot paths, where setting up a stream costs more than the work. */
public final class Lists {
  private Lists() {}

  public static <A, B> List<B> map(List<A> list, Function<A, B> function) {
    List<B> mapped = new ArrayList<>(list.size());
    for (int i = 0; i < list.size(); i++) {
      mapped.add(function.apply(list.get(i)));
    }
    return mapped;
  }
}
