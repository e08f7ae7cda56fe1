package io.rutile.engine.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A reader that delegates to another one. Default methods are forwarded too, so that the delegate's
 * faster implementations are used.
 */
public abstract class ForwardingReader implements EngineReader {
  private final EngineReader reader;

  protected ForwardingReader(EngineReader reader) {
    this.reader = reader;
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    return reader.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    return reader.multiGet(cf, keys);
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return reader.iterator(cf, lower, upper, options);
  }

  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return reader.inPlaceCursor(cf, lower, upper, options);
  }

  @Override
  public PrefixCursor prefixCursor(Cf cf) {
    return reader.prefixCursor(cf);
  }

  @Override
  public PrefixCursor versionCursor() {
    return reader.versionCursor();
  }

  @Override
  public DeadRanges deadRanges() {
    return reader.deadRanges();
  }
}
