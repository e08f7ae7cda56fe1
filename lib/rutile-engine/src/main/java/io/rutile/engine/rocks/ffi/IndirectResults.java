package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.rutile.engine.api.EngineException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Supports calls to and from C++ functions that return a {@code Status} or a {@code shared_ptr}.
 * These types have destructors, so the caller passes the address of the result: as a hidden first
 * argument on x86-64, and in register x8 on arm64. Java's linker follows only the C ABI, which
 * would return such a 16-byte struct in registers.
 */
final class IndirectResults {
  /**
   * The result layout for downcalls, padded to a size that C returns indirectly too. An upcall
   * cannot use it, since it would write the padding past the end of the caller's object.
   */
  static final MemoryLayout PADDED = MemoryLayout.structLayout(JAVA_LONG, JAVA_LONG, JAVA_LONG);

  /** Inserts x8 before the arguments, and jumps to the address that follows the code. */
  private static final int[] AARCH64_THUNK = {
    0xaa0403e5, // mov x5, x4
    0xaa0303e4, // mov x4, x3
    0xaa0203e3, // mov x3, x2
    0xaa0103e2, // mov x2, x1
    0xaa0003e1, // mov x1, x0
    0xaa0803e0, // mov x0, x8
    0x58000050, // ldr x16, .+8
    0xd61f0200, // br x16
  };

  private static final int MAX_ARGUMENTS = 6;

  private IndirectResults() {}

  /**
   * Returns a function pointer for C++ to call.
   *
   * @param upcall a stub that takes the result's address as its first argument, and returns it
   * @param arguments the number of the stub's arguments, which must be integers or pointers
   */
  static long adaptUpcall(Platform platform, long upcall, int arguments) {
    if (arguments > MAX_ARGUMENTS) {
      throw new IllegalArgumentException("too many arguments for an upcall: " + arguments);
    }
    return switch (platform) {
      case LINUX_X86_64 -> upcall;
      case LINUX_AARCH64 -> aarch64Thunk(upcall);
    };
  }

  private static long aarch64Thunk(long target) {
    ByteBuffer code =
        ByteBuffer.allocate(AARCH64_THUNK.length * Integer.BYTES + Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN);
    for (int instruction : AARCH64_THUNK) {
      code.putInt(instruction);
    }
    MemorySegment thunk = MachineCode.load(Platform.LINUX_AARCH64, code.putLong(target).array());
    if (thunk == null) {
      throw new EngineException(
          EngineException.Kind.IO,
          "failed to map executable memory for encryption at rest:"
              + " check that the seccomp or SELinux policy allows mprotect with PROT_EXEC");
    }
    return thunk.address();
  }
}
