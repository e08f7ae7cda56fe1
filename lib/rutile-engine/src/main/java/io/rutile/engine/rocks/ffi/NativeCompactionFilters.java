package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.rutile.engine.api.CompactionFilter;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs compaction filters written in Java. RocksDB's Java API only accepts filters written in C++,
 * but its library also exports the C API, which takes function pointers. This class passes it
 * upcall stubs.
 *
 * <p>The C API passes a state pointer to a factory's functions. Here it is the factory's index in a
 * table, so one set of upcall stubs serves all engines, and no native object refers to a Java
 * object.
 *
 * <p>The upcalls run on RocksDB's background threads. The JVM attaches such a thread at its first
 * upcall, and would detach it when the thread ends. That is too late: RocksDB ends its threads in
 * an exit handler, when the JVM blocks all callers, so the process would hang. A thread is
 * therefore attached for only one compaction: the filter's destructor is the JVM's own {@code
 * DetachCurrentThread}, and its state pointer is the JVM, which that function takes as its
 * argument.
 *
 * <p>This has three consequences. The state of a compaction, its {@link CompactionFilter.Run}, is
 * kept in a thread-local. Every compaction gets a filter, even if it drops nothing. The end of a
 * compaction is detected by joining its Java thread.
 *
 * <p>Invariant: no exception leaves an upcall, since that would end the process.
 */
// This class exists to call C. Upcalls are found by name and have fixed signatures.
@SuppressWarnings({"restricted", "UnusedMethod", "UnusedVariable"})
public final class NativeCompactionFilters {
  private static final Logger LOG = LoggerFactory.getLogger(NativeCompactionFilters.class);

  /** The maximum number of filters installed at a time. */
  private static final int MAX_FACTORIES = 1024;

  private static final byte KEEP = 0;
  private static final byte DROP = 1;
  private static final long NO_FILTER = 0;

  /** Index of DetachCurrentThread in the invocation interface, which JNI fixes. */
  private static final int DETACH_INDEX = 5;

  private static final AtomicReferenceArray<@Nullable CompactionFilter> FACTORIES =
      new AtomicReferenceArray<>(MAX_FACTORIES);

  /** The calling thread's current compaction. */
  private static final ThreadLocal<CompactionFilter.@Nullable Run> CURRENT = new ThreadLocal<>();

  /** A segment over all memory, for dereferencing RocksDB's pointers. */
  private static final MemorySegment MEMORY = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  // Pointers are passed as longs, to avoid allocating a segment per call.
  private static final MethodHandle CREATE_FACTORY =
      function("rocksdb_compactionfilterfactory_create", 4);
  private static final MethodHandle CREATE_FILTER = function("rocksdb_compactionfilter_create", 4);
  private static final MethodHandle SET_FACTORY =
      Linker.nativeLinker()
          .downcallHandle(
              Symbols.find("rocksdb_options_set_compaction_filter_factory"),
              FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG));

  static final long JVM = runningJvm();
  static final long DETACH_THREAD = detachFunction();
  private static final long NAME = Arena.global().allocateFrom("rutile").address();
  private static final long NAME_OF = upcall("nameOf", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG));
  private static final long DESTROY_FACTORY =
      upcall("destroyFactory", FunctionDescriptor.ofVoid(JAVA_LONG));
  private static final long BEGIN =
      upcall("begin", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final long FILTER =
      upcall(
          "filter",
          FunctionDescriptor.of(
              JAVA_BYTE, JAVA_LONG, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
              JAVA_LONG, JAVA_LONG));

  private NativeCompactionFilters() {}

  /**
   * Installs the filter in the options, and in copies of them. CF options must be derived from
   * these, since the C API has no type for them.
   */
  public static void install(Options options, CompactionFilter filter) {
    int index = register(filter);
    try {
      long factory =
          (long) CREATE_FACTORY.invokeExact((long) index, DESTROY_FACTORY, BEGIN, NAME_OF);
      SET_FACTORY.invokeExact(options.getNativeHandle(), factory);
    } catch (Throwable e) {
      throw new IllegalStateException("failed to install the compaction filter", e);
    }
  }

  private static int register(CompactionFilter filter) {
    for (int index = 0; index < MAX_FACTORIES; index++) {
      if (FACTORIES.compareAndSet(index, null, filter)) {
        return index;
      }
    }
    throw new IllegalStateException(
        "more than " + MAX_FACTORIES + " engines with a compaction filter");
  }

  // The functions below are called by RocksDB, through the handles above.

  private static long nameOf(long state) {
    return NAME;
  }

  private static void destroyFactory(long index) {
    FACTORIES.set((int) index, null);
  }

  private static long begin(long index, long context) {
    try {
      CompactionFilter filter = FACTORIES.get((int) index);
      CompactionFilter.Run run = filter == null ? null : filter.begin();
      CURRENT.set(run);
      if (run != null) {
        Thread compactionThread = Thread.currentThread();
        Thread.ofVirtual().name("compaction-end").start(() -> awaitEnd(compactionThread, run));
      }
    } catch (Throwable e) {
      LOG.error("failed to start GC compaction filter; all versions kept", e);
    }
    return newFilter();
  }

  private static long newFilter() {
    try {
      return (long) CREATE_FILTER.invokeExact(JVM, DETACH_THREAD, FILTER, NAME_OF);
    } catch (Throwable e) {
      LOG.error("failed to create compaction filter; compacting without it", e);
      return NO_FILTER;
    }
  }

  /** The compaction thread stays a live Java thread until its filter is destroyed. */
  private static void awaitEnd(Thread compactionThread, CompactionFilter.Run run) {
    try {
      compactionThread.join();
      run.end();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error("failed to finish GC compaction filter", e);
    }
  }

  private static byte filter(
      long jvm,
      int level,
      long key,
      long keyLength,
      long value,
      long valueLength,
      long newValue,
      long newValueLength,
      long valueChanged) {
    try {
      CompactionFilter.Run run = CURRENT.get();
      if (run == null || !run.needsValue(copy(key, keyLength))) {
        return KEEP;
      }
      return run.shouldDrop(copy(value, valueLength)) ? DROP : KEEP;
    } catch (Throwable e) {
      LOG.debug("GC compaction filter failed on a record; record kept", e);
      return KEEP;
    }
  }

  private static byte[] copy(long address, long length) {
    byte[] bytes = new byte[(int) length];
    MemorySegment.copy(MEMORY, JAVA_BYTE, address, bytes, 0, bytes.length);
    return bytes;
  }

  private static MethodHandle function(String name, int pointers) {
    MemoryLayout[] arguments = new MemoryLayout[pointers];
    Arrays.fill(arguments, JAVA_LONG);
    return Linker.nativeLinker()
        .downcallHandle(Symbols.find(name), FunctionDescriptor.of(JAVA_LONG, arguments));
  }

  private static long upcall(String method, FunctionDescriptor descriptor) {
    MethodType type = descriptor.toMethodType();
    try {
      MethodHandle target =
          MethodHandles.lookup().findStatic(NativeCompactionFilters.class, method, type);
      return Linker.nativeLinker().upcallStub(target, descriptor, Arena.global()).address();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The JNI handle of this JVM. */
  private static long runningJvm() {
    Path library =
        Path.of(System.getProperty("java.home"), "lib", "server", System.mapLibraryName("jvm"));
    MethodHandle getCreatedVms =
        Linker.nativeLinker()
            .downcallHandle(
                SymbolLookup.libraryLookup(library, Arena.global())
                    .findOrThrow("JNI_GetCreatedJavaVMs"),
                FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT, ADDRESS));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment jvm = arena.allocate(ADDRESS);
      MemorySegment count = arena.allocate(JAVA_INT);
      int status = (int) getCreatedVms.invokeExact(jvm, 1, count);
      if (status != 0 || count.get(JAVA_INT, 0) != 1) {
        throw new IllegalStateException("failed to get the JVM's JNI handle: " + status);
      }
      return jvm.get(ADDRESS, 0).address();
    } catch (RuntimeException e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("failed to get the JVM's JNI handle", e);
    }
  }

  private static long detachFunction() {
    long functions = MEMORY.get(JAVA_LONG, JVM);
    return MEMORY.get(JAVA_LONG, functions + DETACH_INDEX * ADDRESS.byteSize());
  }
}
