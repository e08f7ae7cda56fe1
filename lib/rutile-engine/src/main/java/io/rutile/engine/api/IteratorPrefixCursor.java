package io.rutile.engine.api;

import org.jspecify.annotations.Nullable;

/** A prefix cursor for engines and reads that have only an ordinary iterator. */
final class IteratorPrefixCursor extends AbstractPrefixCursor {
  private final EngineIterator iterator;

  IteratorPrefixCursor(EngineIterator iterator) {
    this.iterator = iterator;
  }

  @Override
  protected byte @Nullable [] seekKey(byte[] key, int prefixLength) {
    return iterator.seek(key) ? iterator.key() : null;
  }

  @Override
  protected byte @Nullable [] nextKey(byte[] current, int prefixLength) {
    return tryNextKey();
  }

  @Override
  protected byte @Nullable [] tryNextKey() {
    return iterator.next() ? iterator.key() : null;
  }

  @Override
  protected byte[] currentValue() {
    return iterator.value();
  }

  @Override
  public void close() {
    invalidate();
    iterator.close();
  }
}
