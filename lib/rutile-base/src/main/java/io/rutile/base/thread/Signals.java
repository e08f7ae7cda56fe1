package io.rutile.base.thread;

import java.lang.reflect.Proxy;

/**
 * Installs signal handlers. Java's only API for this causes a compiler warning at each use, so it
 * is called reflectively. If it is missing, signals keep their default action.
 */
public final class Signals {
  private Signals() {}

  /**
   * Replaces a signal's default action with {@code action}, which runs on its own thread.
   *
   * @param name the signal's name without SIG, for example TERM
   * @return false if the signal cannot be handled on this platform
   */
  public static boolean handle(String name, Runnable action) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Object proxy =
          Proxy.newProxyInstance(
              Signals.class.getClassLoader(),
              new Class<?>[] {handler},
              (self, method, arguments) ->
                  switch (method.getName()) {
                    case "handle" -> {
                      action.run();
                      yield null;
                    }
                    case "equals" -> self == arguments[0];
                    case "hashCode" -> System.identityHashCode(self);
                    default -> "handler of SIG" + name;
                  });
      signal
          .getMethod("handle", signal, handler)
          .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
      return true;
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      return false;
    }
  }
}
