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
 * Compaction filters written in Java. RocksDB's Java API takes only filters written in C++, but its
 * library also exports the C API, and that takes functions: here those functions are upcalls.
 *
 * <p>The C API hands the functions of a factory a pointer of its own, which here is a number: the
 * factory's place in a table. So these functions, made once, serve all engines, and nothing native
 * refers to a Java object.
 *
 * <p>Threads: RocksDB's background threads. The JVM attaches such a thread at its first upcall and
 * would detach it when the thread ends. That is too late: RocksDB ends its threads from a handler
 * of the process's exit, when the JVM lets nobody in any more, and the process would stand still.
 * So a thread belongs to the JVM for the time of one compaction: what RocksDB calls to destroy a
 * filter is the JVM's own function that detaches the calling thread. It takes the JVM for its
 * argument, and the one pointer that a filter has is that. Hence the compaction under way is known
 * by its thread, every compaction gets a filter, even if it lets everything stay, and the end of a
 * run is noticed by the end of the thread's life as a Java thread.
 *
 * <p>Invariant: no exception leaves an upcall, since that would end the process.
 */
// Calls into C are what this class is for; upcalls are found by name and have fixed signatures.
@SuppressWarnings({"restricted", "UnusedMethod", "UnusedVariable"})
public final class NativeCompactionFilters {
  private static final Logger LOG = LoggerFactory.getLogger(NativeCompactionFilters.class);

  /** Bound on the engines that are open at a time. */
  private static final int PLACES = 1024;

  private static final byte KEEP = 0;
  private static final byte DROP = 1;
  private static final long NO_FILTER = 0;

  /** Index of DetachCurrentThread in the invocation interface, which JNI fixes. */
  private static final int DETACH_INDEX = 5;

  private static final AtomicReferenceArray<@Nullable CompactionFilter> FACTORIES =
      new AtomicReferenceArray<>(PLACES);

  /** The compaction that the thread is at work on. */
  private static final ThreadLocal<CompactionFilter.@Nullable Run> CURRENT = new ThreadLocal<>();

  /** All memory, for reading what RocksDB points at. */
  private static final MemorySegment MEMORY = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  // Pointers are longs here: the values are only passed on, and no segment is made for each call.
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
  private static final long FACTORY_GONE =
      upcall("factoryGone", FunctionDescriptor.ofVoid(JAVA_LONG));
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
   * Has whatever uses copies of these options ask {@code filter}. Options of a family are made from
   * them; the C API knows no options of a family alone.
   */
  public static void install(Options options, CompactionFilter filter) {
    int place = put(filter);
    try {
      long factory = (long) CREATE_FACTORY.invokeExact((long) place, FACTORY_GONE, BEGIN, NAME_OF);
      SET_FACTORY.invokeExact(options.getNativeHandle(), factory);
    } catch (Throwable e) {
      throw new IllegalStateException("failed to install the compaction filter", e);
    }
  }

  private static int put(CompactionFilter filter) {
    for (int place = 0; place < PLACES; place++) {
      if (FACTORIES.compareAndSet(place, null, filter)) {
        return place;
      }
    }
    throw new IllegalStateException("more than " + PLACES + " engines with a compaction filter");
  }

  // The functions below are called by RocksDB, through the handles above.

  private static long nameOf(long state) {
    return NAME;
  }

  private static void factoryGone(long place) {
    FACTORIES.set((int) place, null);
  }

  private static long begin(long place, long context) {
    try {
      CompactionFilter filter = FACTORIES.get((int) place);
      CompactionFilter.Run run = filter == null ? null : filter.begin();
      CURRENT.set(run);
      if (run != null) {
        Thread compacting = Thread.currentThread();
        Thread.ofVirtual().name("compaction-end").start(() -> awaitEnd(compacting, run));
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

  /** The thread that compacts is a Java thread until its filter is destroyed. */
  private static void awaitEnd(Thread compacting, CompactionFilter.Run run) {
    try {
      compacting.join();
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
      if (run == null || !run.looksAt(copy(key, keyLength))) {
        return KEEP;
      }
      return run.drops(copy(value, valueLength)) ? DROP : KEEP;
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

  /** JNI's handle of the JVM that runs this. */
  private static long runningJvm() {
    Path library =
        Path.of(System.getProperty("java.home"), "lib", "server", System.mapLibraryName("jvm"));
    MethodHandle created =
        Linker.nativeLinker()
            .downcallHandle(
                SymbolLookup.libraryLookup(library, Arena.global())
                    .findOrThrow("JNI_GetCreatedJavaVMs"),
                FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT, ADDRESS));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment jvm = arena.allocate(ADDRESS);
      MemorySegment count = arena.allocate(JAVA_INT);
      int failure = (int) created.invokeExact(jvm, 1, count);
      if (failure != 0 || count.get(JAVA_INT, 0) != 1) {
        throw new IllegalStateException("failed to get the JVM's JNI handle: " + failure);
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
