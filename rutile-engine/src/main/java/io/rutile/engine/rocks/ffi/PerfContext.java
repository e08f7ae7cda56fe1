package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;

/**
 * RocksDB's counters for the calling thread. They live in thread-local storage of the operating
 * system thread, whose address is cached here. A virtual thread changes carriers, so it would read
 * another thread's counters, or freed memory, and is refused.
 */
public final class PerfContext {
  /** {@code rocksdb_internal_delete_skipped_count} in the C API's enum. */
  private static final int DELETIONS_SKIPPED = 11;

  private static final MethodHandle CREATE =
      Symbols.function("perfcontext_create", FunctionDescriptor.of(JAVA_LONG));
  private static final MethodHandle METRIC =
      Symbols.function("perfcontext_metric", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_INT));

  /** Leaks 8 bytes for each thread that ever scanned. */
  private static final ThreadLocal<Long> CONTEXT = ThreadLocal.withInitial(PerfContext::create);

  private PerfContext() {}

  private static long create() {
    if (Thread.currentThread().isVirtual()) {
      throw new IllegalStateException("a virtual thread has no RocksDB perf context");
    }
    try {
      return (long) CREATE.invokeExact();
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  /** How many point tombstones this thread's iterators have skipped. */
  public static long deletionsSkipped() {
    long context = CONTEXT.get();
    try {
      return (long) METRIC.invokeExact(context, DELETIONS_SKIPPED);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }
}
