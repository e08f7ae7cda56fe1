package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.util.Collections;
import org.rocksdb.DBOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clears two background errors after which RocksDB would refuse all writes until it is reopened.
 * Only an event listener registered through the C API can do that. The errors are:
 *
 * <ul>
 *   <li>A compaction hit a corrupt file. It has changed nothing, and RocksDB retries it every
 *       second.
 *   <li>A WAL sync followed a failed append. The append's own error remains set, and RocksDB
 *       recovers from that error if the cause was a full disk.
 * </ul>
 *
 * <p>The listener's upcall attaches RocksDB's thread to the JVM, which would hang the process at
 * exit (see {@link NativeCompactionFilters}). So a second listener is installed, whose callback is
 * the JVM's {@code DetachCurrentThread}. That function does nothing on a thread that has Java
 * frames.
 *
 * <p>The second listener also runs after each flush. Encryption leaves the flush thread attached,
 * and the JNI local references that RocksJava creates for its events are freed only when the thread
 * detaches.
 *
 * <p>Invariant: no exception leaves the upcall, since that would end the process.
 */
// This class exists to call C. The upcall is found by name and has a fixed signature.
@SuppressWarnings({"restricted", "UnusedMethod", "UnusedVariable"})
public final class BackgroundErrors {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundErrors.class);

  /** RocksDB's {@code BackgroundErrorReason::kCompaction}. */
  private static final int COMPACTION = 1;

  /** {@code kWriteCallback}, which RocksDB gives for errors of the WAL. */
  private static final int WAL = 2;

  /**
   * A listener takes a state pointer, a destructor and ten callbacks, none of which may be null.
   */
  private static final int LISTENER_ARGUMENTS = 12;

  private static final int FLUSH_COMPLETED_CALLBACK = 3;
  private static final int ERROR_CALLBACK = 9;

  private static final FunctionDescriptor ONE_POINTER = FunctionDescriptor.ofVoid(JAVA_LONG);
  private static final FunctionDescriptor TWO_POINTERS =
      FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG);
  private static final MethodHandle NEW_LISTENER =
      Symbols.function(
          "eventlistener_create",
          FunctionDescriptor.of(
              JAVA_LONG,
              Collections.nCopies(LISTENER_ARGUMENTS, JAVA_LONG).toArray(MemoryLayout[]::new)));
  private static final MethodHandle ADD_LISTENER =
      Symbols.function("options_add_eventlistener", TWO_POINTERS);
  private static final MethodHandle GET_ERROR =
      Symbols.function("status_ptr_get_error", TWO_POINTERS);
  private static final MethodHandle RESET = Symbols.function("reset_status", ONE_POINTER);
  private static final MethodHandle FREE = Symbols.function("free", ONE_POINTER);

  /** A harmless C function, used as the no-op callback for all other events. */
  private static final long NO_OP =
      Linker.nativeLinker().defaultLookup().findOrThrow("labs").address();

  private static final long ON_ERROR = upcall();

  private BackgroundErrors() {}

  /** Call after {@link DBOptions#setListeners}, which replaces all listeners. */
  public static void install(DBOptions options) {
    add(options, ON_ERROR, ERROR_CALLBACK);
    add(options, NativeCompactionFilters.DETACH_THREAD, ERROR_CALLBACK, FLUSH_COMPLETED_CALLBACK);
  }

  /**
   * Adds a listener with {@code function} in the given callback slots. A {@code DBOptions} handle
   * can be passed as the C API's options struct, which begins with the same fields; the call
   * touches no others.
   */
  private static void add(DBOptions options, long function, int... callbacks) {
    Long[] arguments = Collections.nCopies(LISTENER_ARGUMENTS, NO_OP).toArray(Long[]::new);
    arguments[0] = NativeCompactionFilters.JVM;
    for (int callback : callbacks) {
      arguments[callback] = function;
    }
    try {
      long listener = (long) NEW_LISTENER.invokeWithArguments((Object[]) arguments);
      ADD_LISTENER.invokeExact(options.getNativeHandle(), listener);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  private static void onError(long state, int reason, long status) {
    try {
      if ((reason == COMPACTION && CorruptionReports.onCompactionError(messageOf(status)))
          || (reason == WAL && RocksErrors.followsFailedAppend(messageOf(status)))) {
        RESET.invokeExact(status);
      }
    } catch (Throwable e) {
      LOG.error("failed to examine a background error of the engine", e);
    }
  }

  private static String messageOf(long status) throws Throwable {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment errorSlot = arena.allocate(JAVA_LONG);
      GET_ERROR.invokeExact(status, errorSlot.address());
      long text = errorSlot.get(JAVA_LONG, 0);
      if (text == 0) {
        return "";
      }
      String message = MemorySegment.ofAddress(text).reinterpret(Long.MAX_VALUE).getString(0);
      FREE.invokeExact(text);
      return message;
    }
  }

  private static long upcall() {
    FunctionDescriptor descriptor = FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_INT, JAVA_LONG);
    try {
      MethodHandle target =
          MethodHandles.lookup()
              .findStatic(BackgroundErrors.class, "onError", descriptor.toMethodType());
      return Linker.nativeLinker().upcallStub(target, descriptor, Arena.global()).address();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
