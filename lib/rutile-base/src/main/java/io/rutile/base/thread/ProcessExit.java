package io.rutile.base.thread;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Exits the process without running any cleanup. {@code Runtime.halt} skips Java's shutdown hooks
 * but not native exit handlers. RocksDB's handler waits for its background threads, which may be
 * blocked on entering the JVM. Stateless.
 */
@SuppressWarnings("restricted") // One call into the C library.
public final class ProcessExit {
  private ProcessExit() {}

  public static void halt(int status) {
    try {
      MethodHandle exit =
          Linker.nativeLinker()
              .downcallHandle(
                  Linker.nativeLinker().defaultLookup().findOrThrow("_exit"),
                  FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT));
      exit.invokeExact(status);
    } catch (Throwable e) {
      Runtime.getRuntime().halt(status);
    }
  }
}
