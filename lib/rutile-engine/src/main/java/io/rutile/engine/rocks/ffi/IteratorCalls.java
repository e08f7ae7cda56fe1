package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;

/**
 * The iterator functions of RocksDB's C API, which its JNI library also exports. They return the
 * addresses of keys and values, where the Java API returns copies.
 *
 * <p>They are ordinary downcalls. Critical ones are faster, but would block garbage collection
 * until the end of a scan.
 */
public final class IteratorCalls {
  private static final MethodHandle NEXT = iterator("next", FunctionDescriptor.ofVoid(JAVA_LONG));
  private static final MethodHandle PREV = iterator("prev", FunctionDescriptor.ofVoid(JAVA_LONG));
  private static final MethodHandle VALID =
      iterator("valid", FunctionDescriptor.of(JAVA_BYTE, JAVA_LONG));
  private static final MethodHandle KEY =
      iterator("key", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle VALUE =
      iterator("value", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG));

  private static final MethodHandle SEEK =
      iterator("seek", FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG, JAVA_LONG));

  private IteratorCalls() {}

  /** Moves to the first key at or after the off-heap key. */
  public static void seek(long iterator, long key, long length) {
    try {
      SEEK.invokeExact(iterator, key, length);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  public static void next(long iterator) {
    try {
      NEXT.invokeExact(iterator);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  public static void prev(long iterator) {
    try {
      PREV.invokeExact(iterator);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  public static boolean valid(long iterator) {
    try {
      return (byte) VALID.invokeExact(iterator) != 0;
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  /** Returns the key's address, and stores its length as a long at {@code lengthAddress}. */
  public static long key(long iterator, long lengthAddress) {
    try {
      return (long) KEY.invokeExact(iterator, lengthAddress);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  /** Returns the value's address, and stores its length as a long at {@code lengthAddress}. */
  public static long value(long iterator, long lengthAddress) {
    try {
      return (long) VALUE.invokeExact(iterator, lengthAddress);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  private static MethodHandle iterator(String name, FunctionDescriptor descriptor) {
    return Symbols.function("iter_" + name, descriptor);
  }
}
