package io.rutile.engine.rocks.ffi;

import org.rocksdb.Env;
import org.rocksdb.Priority;

/**
 * RocksDB's threads for flushes and compactions, which all engines of a process share. RocksDB ends
 * them when the process ends. Those that have called into Java can end only while the JVM runs, and
 * the process would wait for them for ever; so they end with the last engine. Any thread may call.
 */
public final class BackgroundThreads {
  private static int engines;
  private static boolean callJava;

  private BackgroundThreads() {}

  /** Before an engine opens, which starts what threads it needs. */
  public static synchronized void use(boolean callingJava) {
    engines++;
    callJava |= callingJava;
  }

  /** After an engine is closed. */
  public static synchronized void leave() {
    engines--;
    if (engines == 0 && callJava) {
      for (Priority pool : new Priority[] {Priority.BOTTOM, Priority.LOW, Priority.HIGH}) {
        Env.getDefault().setBackgroundThreads(0, pool);
      }
      callJava = false;
    }
  }
}
