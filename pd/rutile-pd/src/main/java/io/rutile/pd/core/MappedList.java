package io.rutile.pd.core;

import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.Function;

/**
 * A read-only view that converts an element each time it is read. A long list can thus be streamed
 * with only one converted element in memory.
 */
public final class MappedList<S, T> extends AbstractList<T> implements RandomAccess {
  private final List<S> source;
  private final Function<? super S, T> convert;

  private MappedList(List<S> source, Function<? super S, T> convert) {
    this.source = source;
    this.convert = convert;
  }

  public static <S, T> List<T> of(List<S> source, Function<? super S, T> convert) {
    return new MappedList<>(source, convert);
  }

  @Override
  public T get(int index) {
    return convert.apply(source.get(index));
  }

  @Override
  public int size() {
    return source.size();
  }
}
