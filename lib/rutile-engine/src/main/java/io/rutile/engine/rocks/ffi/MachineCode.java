package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;

/** Loads short functions into executable memory, which is never freed. */
@SuppressWarnings("restricted") // This class exists to call C.
final class MachineCode {
  private static final int PROT_READ_WRITE = 3;
  private static final int PROT_READ_EXEC = 5;
  private static final int MAP_PRIVATE_ANONYMOUS = 0x22;
  private static final long MAP_FAILED = -1;

  private MachineCode() {}

  /** Returns an executable copy of the code, or null if the kernel refuses the memory. */
  static @Nullable MemorySegment load(Platform platform, byte[] code) {
    MethodHandle mmap =
        libc(
            "mmap",
            FunctionDescriptor.of(
                JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG));
    MethodHandle mprotect =
        libc("mprotect", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
    long size = code.length;
    try {
      long start =
          (long) mmap.invokeExact(0L, size, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1, 0L);
      if (start == MAP_FAILED) {
        return null;
      }
      MemorySegment copy = MemorySegment.ofAddress(start).reinterpret(size);
      copy.copyFrom(MemorySegment.ofArray(code));
      if (platform == Platform.LINUX_AARCH64) {
        syncInstructionCache(start, start + size);
      }
      return (int) mprotect.invokeExact(start, size, PROT_READ_EXEC) == 0 ? copy : null;
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  /**
   * Flushes the instruction cache, which on ARM is not coherent with stores. Emulators do not
   * reproduce this. The function is in libgcc, a dependency of RocksDB's library.
   */
  private static void syncInstructionCache(long start, long end) throws Throwable {
    Linker.nativeLinker()
        .downcallHandle(
            Symbols.find("__clear_cache"), FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG))
        .invokeExact(start, end);
  }

  private static MethodHandle libc(String name, FunctionDescriptor descriptor) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), descriptor);
  }
}
