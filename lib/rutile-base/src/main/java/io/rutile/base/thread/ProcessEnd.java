package io.rutile.base.thread;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Ends the process without anything of its own running any more. {@code Runtime.halt} leaves out
 * Java's shutdown hooks but not the exit handlers of native libraries, and RocksDB's waits for its
 * background threads, which may be waiting for the JVM to let them in. Stateless.
 */
@SuppressWarnings("restricted") // One call into the C library.
public final class ProcessEnd {
  private ProcessEnd() {}

  public static void now(int status) {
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
