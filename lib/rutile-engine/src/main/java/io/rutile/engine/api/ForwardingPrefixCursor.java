package io.rutile.engine.api;

/** A cursor that delegates to another one, which it owns. Subclasses override what they change. */
public abstract class ForwardingPrefixCursor implements PrefixCursor {
  private final PrefixCursor cursor;

  protected ForwardingPrefixCursor(PrefixCursor cursor) {
    this.cursor = cursor;
  }

  @Override
  public boolean seek(byte[] key, int prefixLength) {
    return cursor.seek(key, prefixLength);
  }

  @Override
  public int trySteps(byte[] key, int prefixLength, int maxSteps) {
    return cursor.trySteps(key, prefixLength, maxSteps);
  }

  @Override
  public boolean next() {
    return cursor.next();
  }

  @Override
  public boolean valid() {
    return cursor.valid();
  }

  @Override
  public byte[] key() {
    return cursor.key();
  }

  @Override
  public byte[] value() {
    return cursor.value();
  }

  @Override
  public void close() {
    cursor.close();
  }
}
