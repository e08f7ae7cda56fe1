package io.rutile.txn.testing;

import io.rutile.engine.api.CopyingCursor;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Counts the open cursors of a reader and of its snapshots. Thread-safe. */
public final class OpenCursors {
  private final Set<Object> open =
      Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

  public int count() {
    return open.size();
  }

  /** Wraps an engine, a snapshot or another reader. Its in-place cursors copy their entries. */
  public <T> T track(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> invoke(target, method, arguments)));
  }

  private @Nullable Object invoke(Object target, Method method, Object[] arguments)
      throws Throwable {
    if (method.getName().equals("inPlace")) {
      Method iterator =
          method.getDeclaringClass().getMethod("iterator", method.getParameterTypes());
      return new CopyingCursor((EngineIterator) invoke(target, iterator, arguments));
    }
    if (method.getName().equals("close")) {
      open.remove(target);
    }
    Object result;
    try {
      result = method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
    if (result instanceof EngineIterator iterator) {
      open.add(iterator);
      return track(EngineIterator.class, iterator);
    }
    return result instanceof EngineSnapshot snapshot
        ? track(EngineSnapshot.class, snapshot)
        : result;
  }
}
