package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.engine.api.CacheOnlyReads;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;

/**
 * A {@linkplain CacheOnlyReads cache-only} point lookup through RocksDB's C API. The Java API
 * reports a cache miss by throwing first a C++ and then a Java exception, which costs many times
 * more than the lookup.
 */
public final class CachedLookup {
  private static final MethodHandle GET =
      Symbols.function(
          "get_pinned_cf",
          FunctionDescriptor.of(
              JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle VALUE =
      Symbols.function(
          "pinnableslice_value", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle UNPIN =
      Symbols.function("pinnableslice_destroy", FunctionDescriptor.ofVoid(JAVA_LONG));
  private static final MethodHandle FREE =
      Symbols.function("free", FunctionDescriptor.ofVoid(JAVA_LONG));

  /** One argument buffer per thread. Only event loops make these lookups, so there are few. */
  private static final ThreadLocal<OffHeapBuffer> ARGUMENTS =
      ThreadLocal.withInitial(OffHeapBuffer::new);

  /** Longer keys are not looked up here, because the thread-local buffer never shrinks. */
  private static final int MAX_KEY_BYTES = 16 << 10;

  // Offsets in the buffer, after the database's handle.
  private static final int CF_OFFSET = Long.BYTES;
  private static final int ERROR_OFFSET = 2 * Long.BYTES;
  private static final int LENGTH_OFFSET = 3 * Long.BYTES;
  private static final int KEY_OFFSET = 4 * Long.BYTES;

  private CachedLookup() {}

  /**
   * Returns the value, or null if the key is absent. Any error abandons the read; the retry on a
   * thread pool then reports the error with its proper kind.
   */
  public static byte @Nullable [] get(
      RocksDB database, ColumnFamilyHandle cfHandle, ReadOptions options, byte[] key) {
    if (key.length > MAX_KEY_BYTES) {
      throw CacheOnlyReads.abandon();
    }
    long arguments = ARGUMENTS.get().reserve(KEY_OFFSET + key.length);
    OffHeap.putLong(arguments, database.getNativeHandle());
    OffHeap.putLong(arguments + CF_OFFSET, cfHandle.getNativeHandle());
    OffHeap.putLong(arguments + ERROR_OFFSET, 0);
    OffHeap.copyFrom(key, arguments + KEY_OFFSET);
    try {
      long readOptions = options.getNativeHandle();
      long pinned =
          (long)
              GET.invokeExact(
                  arguments,
                  readOptions,
                  arguments + CF_OFFSET,
                  arguments + KEY_OFFSET,
                  (long) key.length,
                  arguments + ERROR_OFFSET);
      long error = OffHeap.getLong(arguments + ERROR_OFFSET);
      if (error == 0) {
        return pinned == 0 ? null : copyAndUnpin(pinned, arguments + LENGTH_OFFSET);
      }
      FREE.invokeExact(error);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
    throw CacheOnlyReads.abandon();
  }

  private static byte[] copyAndUnpin(long pinned, long lengthAddress) throws Throwable {
    try {
      long value = (long) VALUE.invokeExact(pinned, lengthAddress);
      return OffHeap.toArray(value, (int) OffHeap.getLong(lengthAddress));
    } finally {
      UNPIN.invokeExact(pinned);
    }
  }
}
