package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.rutile.engine.api.ReadCounters;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;

/**
 * Reads RocksDB's perf counters for the calling thread. They live in the OS thread's thread-local
 * storage, whose address is cached here. Virtual threads are not supported: they change carriers,
 * and would read another thread's counters or freed memory.
 */
public final class PerfContext {
  // Values of the C API's metric enum.
  private static final int BLOCK_CACHE_HITS = 1;
  private static final int BLOCK_READS = 2;
  private static final int BLOCK_READ_BYTES = 3;
  private static final int KEYS_SKIPPED = 10;
  private static final int DELETIONS_SKIPPED = 11;

  private static final MethodHandle CREATE =
      Symbols.function("perfcontext_create", FunctionDescriptor.of(JAVA_LONG));
  private static final MethodHandle METRIC =
      Symbols.function(
          "perfcontext_metric",
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_INT),
          Linker.Option.critical(false));

  /** Leaks 8 bytes for each thread that ever used it. */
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
    return metric(CONTEXT.get(), DELETIONS_SKIPPED);
  }

  /** Returns the calling thread's counters, or all zeros on a virtual thread. */
  public static ReadCounters readCounters() {
    if (Thread.currentThread().isVirtual()) {
      return ReadCounters.NONE;
    }
    long context = CONTEXT.get();
    return new ReadCounters(
        metric(context, DELETIONS_SKIPPED),
        metric(context, KEYS_SKIPPED),
        metric(context, BLOCK_CACHE_HITS),
        metric(context, BLOCK_READS),
        metric(context, BLOCK_READ_BYTES));
  }

  private static long metric(long context, int metric) {
    try {
      return (long) METRIC.invokeExact(context, metric);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }
}
