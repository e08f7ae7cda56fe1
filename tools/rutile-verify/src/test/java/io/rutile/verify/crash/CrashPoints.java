package io.rutile.verify.crash;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Counts the points at which the stores of a cluster can crash, and crashes a store at a chosen
 * point. There is a point just before and just after each write to the engine or the Raft log, and
 * after each change to a file. Owned by: the simulation's thread.
 *
 * <p>Every method of a storage interface counts as a write unless it is listed as a read, so new
 * calls and new write methods are covered automatically.
 */
final class CrashPoints {
  private static final Set<String> READS =
      Set.of(
          "approximateKeys",
          "approximateSize",
          "cachedRows",
          "changeCount",
          "diskUsage",
          "entries",
          "entry",
          "files",
          "firstIndex",
          "forEachGroup",
          "get",
          "inPlaceCursor",
          "integrity",
          "isLevel0Backlogged",
          "iterator",
          "lastIndex",
          "newBatch",
          "newWriteBatch",
          "openSst",
          "readCounters",
          "snapshot",
          "state",
          "statistics",
          "usedBytes");

  /**
   * Unwinds the stack of the store that crashes. It is an {@code Error}, so that the store does not
   * handle it.
   */
  static final class Crash extends Error {
    private static final long serialVersionUID = 1;

    final int store;

    Crash(int store, String point) {
      super("store " + store + " " + point);
      this.store = store;
    }

    /**
     * Creates another instance of the same crash, because try-with-resources cannot add an error to
     * itself as suppressed.
     */
    Crash(Crash first) {
      super(first.getMessage(), first);
      this.store = first.store;
    }
  }

  private int countdown;
  private @Nullable Crash activeCrash;

  /** Schedules a crash at the given point, counting from 1 at the next point. */
  void arm(int point) {
    countdown = point;
  }

  /** Disables further crashes, and lets a store that has crashed write again. */
  void disarm() {
    countdown = 0;
    activeCrash = null;
  }

  /** Wraps one of a store's storage interfaces. */
  <T> T wrap(int store, Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              if (READS.contains(method.getName())) {
                return invoke(target, method, arguments);
              }
              String name = type.getSimpleName() + "." + method.getName();
              reachPoint(store, "before ", name);
              Object result = invoke(target, method, arguments);
              reachPoint(store, "after ", name);
              return result;
            }));
  }

  /** Applies a change to one of a store's files, followed by a crash point. */
  void changeFile(int store, Path path, String name, Runnable write) {
    throwIfCrashed(store);
    write.run();
    reachPoint(store, "after ", name + " of " + path);
  }

  /** Rethrows a crash that a future has swallowed. */
  void rethrow() {
    if (activeCrash != null) {
      throw activeCrash;
    }
  }

  private void reachPoint(int store, String side, String name) {
    if (countdown > 0 && --countdown == 0) {
      activeCrash = new Crash(store, side + name);
    }
    throwIfCrashed(store);
  }

  private void throwIfCrashed(int store) {
    Crash crash = activeCrash;
    if (crash != null && crash.store == store) {
      // This also stops writes from a finally block, which a dead process would not run.
      throw new Crash(crash);
    }
  }

  private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
