package io.rutile.server.service;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/** Reads a message field through its generated getter, which is cheaper than reflection. */
final class Getter<T> {
  private final MethodHandle handle;

  /** {@code name} is the field's name in camel case, as in its getter. */
  Getter(Class<?> message, String name, Class<? extends T> type) {
    try {
      handle =
          MethodHandles.publicLookup()
              .findVirtual(message, "get" + name, MethodType.methodType(type))
              .asType(MethodType.methodType(Object.class, Object.class));
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(message.getName() + " has no field " + name, e);
    }
  }

  @SuppressWarnings("unchecked") // The getter was looked up with return type T.
  T get(Object message) {
    try {
      return (T) (Object) handle.invokeExact(message);
    } catch (Throwable e) {
      throw new IllegalStateException("a generated getter failed", e);
    }
  }
}
