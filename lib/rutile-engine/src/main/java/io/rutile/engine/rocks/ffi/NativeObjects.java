package io.rutile.engine.rocks.ffi;

import java.util.List;

/** Frees objects that own native memory. */
public final class NativeObjects {
  private NativeObjects() {}

  /** Closes the objects in the order given. */
  public static void closeAll(List<? extends AutoCloseable> objects) {
    for (AutoCloseable object : objects) {
      try {
        object.close();
      } catch (Exception e) {
        throw new IllegalStateException("failed to free a native object", e);
      }
    }
  }
}
