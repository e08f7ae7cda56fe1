package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import org.rocksdb.Cache;

/** Resizes a block cache, which only the C API can do. */
public final class BlockCacheCalls {
  private static final MethodHandle SET_CAPACITY =
      Symbols.function("cache_set_capacity", FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG));

  private BlockCacheCalls() {}

  /**
   * Sets the capacity. The Java handle is already what the C API expects: a pointer to a shared
   * pointer to the cache.
   */
  public static void setCapacity(Cache cache, long bytes) {
    try {
      SET_CAPACITY.invokeExact(cache.getNativeHandle(), bytes);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }
}
