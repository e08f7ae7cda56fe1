package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import java.util.function.Supplier;

/** A value whose length is known before it is read, so that memory can be reserved for it. */
record LazyValue(int length, Supplier<byte[]> reader) {
  static final LazyValue EMPTY = of(Bytes.EMPTY);

  static LazyValue of(byte[] value) {
    return new LazyValue(value.length, () -> value);
  }

  byte[] read() {
    return reader.get();
  }
}
