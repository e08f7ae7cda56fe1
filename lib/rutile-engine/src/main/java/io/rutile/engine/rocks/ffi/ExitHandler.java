package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.rutile.base.clock.Clock;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.rocksdb.Env;
import org.rocksdb.Priority;
import org.rocksdb.RocksDBException;
import org.rocksdb.ThreadType;

/**
 * Keeps RocksDB from hanging the process at exit. RocksDB's exit handler joins its background
 * threads. By then the JVM blocks every thread that calls into it or detaches from it, so a thread
 * that runs a listener, a compaction filter or the cipher never ends.
 *
 * <p>Exit handlers run in reverse order of registration. So glibc's {@code _exit} is registered
 * after RocksDB's handler, and ends the process first, with the right status. Java's shutdown hooks
 * have run by then. Handlers of native libraries that were loaded earlier are skipped.
 *
 * <p>When embedded in an application, {@code _exit} is registered only if an engine is still open
 * when the JVM starts to shut down. Otherwise, closing the last engine replaces RocksDB's
 * background threads if encryption has left them attached to the JVM.
 */
@SuppressWarnings("restricted") // This class exists to call C.
public final class ExitHandler {
  private static final long STOP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static boolean embedded;
  private static boolean threadsAttached;
  private static int openEngines;

  private ExitHandler() {}

  /** Declares that the engine is embedded in an application. Call before loading the library. */
  public static synchronized void markEmbedded() {
    embedded = true;
  }

  /** Counts an engine as open until the result is closed. */
  public static synchronized AutoCloseable trackEngine(boolean encrypted) {
    openEngines++;
    threadsAttached |= encrypted;
    return ExitHandler::onEngineClosed;
  }

  /**
   * Replaces the background threads that are attached to the JVM. The host's own RocksDB databases
   * share the pools, so the pools are refilled with new threads.
   */
  private static synchronized void onEngineClosed() {
    if (--openEngines > 0 || !embedded || !threadsAttached) {
      return;
    }
    threadsAttached = false;
    Map<Priority, Integer> sizes = new EnumMap<>(Priority.class);
    for (Priority pool : List.of(Priority.BOTTOM, Priority.LOW, Priority.HIGH)) {
      sizes.put(pool, Env.getDefault().getBackgroundThreads(pool));
      Env.getDefault().setBackgroundThreads(0, pool);
    }
    long start = Clock.system().monotonicNanos();
    while (hasPoolThreads() && Clock.system().monotonicNanos() - start < STOP_TIMEOUT_NANOS) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    sizes.forEach((pool, size) -> Env.getDefault().incBackgroundThreadsIfNeeded(size, pool));
  }

  private static boolean hasPoolThreads() {
    try {
      return Env.getDefault().getThreadList().stream()
          .anyMatch(thread -> thread.getThreadType() != ThreadType.USER);
    } catch (RocksDBException e) {
      throw new IllegalStateException("failed to list RocksDB's threads", e);
    }
  }

  /** Call once, after the library is loaded. Does nothing without glibc. */
  static synchronized void install() {
    if (embedded) {
      Runtime.getRuntime().addShutdownHook(new Thread(ExitHandler::onShutdown, "rocksdb-exit"));
    } else {
      register();
    }
  }

  /**
   * Registers the handler if an engine is still open. The engines are not closed, because the
   * application's own shutdown hooks may be using them.
   */
  private static synchronized void onShutdown() {
    if (openEngines > 0) {
      register();
    }
  }

  private static void register() {
    Linker linker = Linker.nativeLinker();
    SymbolLookup libc = linker.defaultLookup();
    MemorySegment onExit = libc.find("on_exit").orElse(null);
    if (onExit == null) {
      return;
    }
    Env.getDefault().getBackgroundThreads(Priority.LOW); // makes RocksDB register its handler
    try {
      int status =
          (int)
              linker
                  .downcallHandle(onExit, FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS))
                  .invokeExact(libc.findOrThrow("_exit"), MemorySegment.NULL);
      if (status != 0) {
        throw new IllegalStateException("on_exit returned " + status);
      }
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }
}
