package io.rutile.engine.rocks.ffi;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;

/** Finds what RocksDB's JNI library exports besides its Java API: the C API and C++ symbols. */
@SuppressWarnings("restricted") // This class exists to call C.
final class Symbols {
  private Symbols() {}

  /** The address of a function or vtable, by its linker name. */
  static MemorySegment find(String name) {
    return SymbolLookup.loaderLookup().findOrThrow(name);
  }

  /** A function of the C API, named without its {@code rocksdb_} prefix. */
  static MethodHandle function(
      String name, FunctionDescriptor descriptor, Linker.Option... options) {
    return Linker.nativeLinker().downcallHandle(find("rocksdb_" + name), descriptor, options);
  }

  /** C functions do not throw, so a failed downcall is a JVM error such as a stack overflow. */
  static RuntimeException failure(Throwable e) {
    if (e instanceof Error error) {
      throw error;
    }
    return new IllegalStateException("native call into RocksDB failed", e);
  }
}
