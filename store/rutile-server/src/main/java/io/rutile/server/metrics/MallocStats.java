package io.rutile.server.metrics;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SegmentAllocator;
import java.lang.invoke.MethodHandle;
import java.util.Collections;
import java.util.Optional;

/**
 * Statistics of the C allocator, available from glibc 2.33 on.
 *
 * @param usedBytes the bytes allocated for memtables, caches, buffers and the JVM itself
 * @param freeBytes the free bytes in the arenas; only the pages that were touched are resident
 */
@SuppressWarnings("restricted") // One call into the C library.
record MallocStats(long usedBytes, long freeBytes) {
  /** Field count and indexes of {@code struct mallinfo2}, whose fields are all sizes. */
  private static final int FIELD_COUNT = 10;

  private static final int MAPPED = 4;
  private static final int USED = 7;
  private static final int FREE = 8;

  private static final Optional<MethodHandle> MALLINFO =
      Linker.nativeLinker().defaultLookup().find("mallinfo2").map(MallocStats::link);

  /** Returns the current statistics, or empty if the C library does not provide them. */
  static Optional<MallocStats> current() {
    return MALLINFO.map(MallocStats::read);
  }

  private static MethodHandle link(MemorySegment function) {
    MemoryLayout[] fields =
        Collections.nCopies(FIELD_COUNT, JAVA_LONG).toArray(MemoryLayout[]::new);
    return Linker.nativeLinker()
        .downcallHandle(function, FunctionDescriptor.of(MemoryLayout.structLayout(fields)));
  }

  private static MallocStats read(MethodHandle mallinfo) {
    try (Arena arena = Arena.ofConfined()) {
      long[] info =
          ((MemorySegment) mallinfo.invokeExact((SegmentAllocator) arena)).toArray(JAVA_LONG);
      return new MallocStats(info[MAPPED] + info[USED], info[FREE]);
    } catch (Throwable e) {
      throw new IllegalStateException("failed to read allocator statistics", e);
    }
  }
}
