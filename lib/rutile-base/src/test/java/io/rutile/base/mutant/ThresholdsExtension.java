package io.rutile.base.mutant;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/** Implements {@link DrawsThresholds}. */
final class ThresholdsExtension implements InvocationInterceptor {
  /** Shared by all tests in the JVM, so that each class is reloaded and recompiled only once. */
  private static final ThresholdLoader LOADER = new ThresholdLoader();

  @Override
  public void interceptTestMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext test)
      throws Throwable {
    invocation.skip();
    Class<?> reloaded = LOADER.loadClass(call.getTargetClass().getName());
    Constructor<?> constructor = reloaded.getDeclaredConstructor();
    Method method =
        reloaded.getDeclaredMethod(
            call.getExecutable().getName(), call.getExecutable().getParameterTypes());
    constructor.setAccessible(true);
    method.setAccessible(true);
    Thresholds.begin();
    try {
      method.invoke(constructor.newInstance(), call.getArguments().toArray());
    } catch (InvocationTargetException e) {
      e.getCause().addSuppressed(new FailureNote("thresholds " + Thresholds.drawn()));
      throw e.getCause();
    } finally {
      Thresholds.end();
    }
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext test)
      throws Throwable {
    interceptTestMethod(invocation, call, test);
  }

  private static final class FailureNote extends RuntimeException {
    FailureNote(String text) {
      super(text, null, false, false);
    }
  }
}
