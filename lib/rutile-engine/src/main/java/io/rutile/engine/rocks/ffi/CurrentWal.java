package io.rutile.engine.rocks.ffi;

import static io.rutile.engine.rocks.ffi.Symbols.function;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.OptionalLong;

/** Finds the WAL file that a database is writing, which only the C API exposes. */
public final class CurrentWal {
  private static final MethodHandle NEW_FILE =
      function("get_current_wal_file", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle NUMBER =
      function("wal_file_log_number", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG));
  private static final MethodHandle FREE_FILE =
      function("wal_file_destroy", FunctionDescriptor.ofVoid(JAVA_LONG));
  private static final MethodHandle FREE = function("free", FunctionDescriptor.ofVoid(JAVA_LONG));

  private CurrentWal() {}

  /**
   * The file's number; empty if RocksDB fails to read the file's size. Takes RocksDB's mutex.
   *
   * @param database native handle of the database
   */
  public static OptionalLong number(long database) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment handle = arena.allocateFrom(JAVA_LONG, database);
      MemorySegment error = arena.allocateFrom(JAVA_LONG, 0L);
      long file = (long) NEW_FILE.invokeExact(handle.address(), error.address());
      if (file == 0) {
        FREE.invokeExact(error.get(JAVA_LONG, 0));
        return OptionalLong.empty();
      }
      long number = (long) NUMBER.invokeExact(file);
      FREE_FILE.invokeExact(file);
      return OptionalLong.of(number);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }
}
