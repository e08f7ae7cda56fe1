package io.rutile.cli.kv;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.util.function.IntPredicate;

/**
 * The standard streams as bytes. Unlike {@code System.out}, {@code out} reports write errors.
 *
 * @param isTerminal whether a file descriptor is a terminal
 */
record Streams(InputStream in, OutputStream out, IntPredicate isTerminal) {
  static Streams standard() {
    return new Streams(System.in, new FileOutputStream(FileDescriptor.out), Streams::isatty);
  }

  boolean inIsTerminal() {
    return isTerminal.test(0);
  }

  boolean outIsTerminal() {
    return isTerminal.test(1);
  }

  /**
   * Calls {@code isatty}, because {@code System.console()} only tells whether both stdin and stdout
   * are terminals.
   */
  @SuppressWarnings("restricted") // One call into the C library.
  private static boolean isatty(int descriptor) {
    Linker linker = Linker.nativeLinker();
    try {
      return 1
          == (int)
              linker
                  .downcallHandle(
                      linker.defaultLookup().findOrThrow("isatty"),
                      FunctionDescriptor.of(JAVA_INT, JAVA_INT))
                  .invokeExact(descriptor);
    } catch (Throwable e) {
      throw new IllegalStateException("failed to call isatty", e);
    }
  }
}
