package io.rutile.region;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.ForwardingPrefixCursor;
import io.rutile.engine.api.PrefixCursor;

/** A prefix cursor that adds the engine's data prefix to seek keys and strips it from results. */
public class DataPrefixCursor extends ForwardingPrefixCursor {
  public DataPrefixCursor(PrefixCursor engine) {
    super(engine);
  }

  @Override
  public final boolean seek(byte[] key, int prefix) {
    return super.seek(KeyCodec.dataKey(key), prefix + 1);
  }

  @Override
  public final int trySteps(byte[] key, int prefix, int maxSteps) {
    return super.trySteps(KeyCodec.dataKey(key), prefix + 1, maxSteps);
  }

  @Override
  public byte[] key() {
    return KeyCodec.originKey(super.key());
  }
}
