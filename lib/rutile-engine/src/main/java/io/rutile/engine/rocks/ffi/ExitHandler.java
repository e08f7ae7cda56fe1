package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import org.rocksdb.Env;
import org.rocksdb.Priority;

/**
 * Keeps RocksDB from hanging the process at exit. RocksDB's exit handler joins its background
 * threads. By then the JVM blocks every thread that calls into it or detaches from it, so a thread
 * that runs a listener, a compaction filter or the cipher never ends.
 *
 * <p>Exit handlers run in reverse order of registration. So glibc's {@code _exit} is registered
 * after RocksDB's handler, and ends the process first, with the right status. Java's shutdown hooks
 * have run by then. Handlers of native libraries that were loaded earlier are skipped.
 */
@SuppressWarnings("restricted") // Calls into C are what this class is for.
final class ExitHandler {
  private ExitHandler() {}

  /** Call once, after the library is loaded. Does nothing without glibc. */
  static void install() {
    Linker linker = Linker.nativeLinker();
    SymbolLookup libc = linker.defaultLookup();
    MemorySegment onExit = libc.find("on_exit").orElse(null);
    if (onExit == null) {
      return;
    }
    Env.getDefault().getBackgroundThreads(Priority.LOW); // makes RocksDB register its handler
    try {
      int failed =
          (int)
              linker
                  .downcallHandle(onExit, FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS))
                  .invokeExact(libc.findOrThrow("_exit"), MemorySegment.NULL);
      if (failed != 0) {
        throw new IllegalStateException("on_exit returned " + failed);
      }
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }
}
