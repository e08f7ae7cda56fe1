package io.rutile.testing;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link RutileTest}, using only API that is the same in JUnit 5 and 6. */
final class TestClusterExtension implements ParameterResolver, AfterEachCallback {
  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestCluster.class;
  }

  @Override
  public TestCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    RutileTest annotation = nearestAnnotation(context);
    return TestCluster.shared(annotation.stores(), settings(annotation.settings()));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    RutileTest annotation = nearestAnnotation(context);
    TestCluster.healShared(annotation.stores(), settings(annotation.settings()));
  }

  private static RutileTest nearestAnnotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), RutileTest.class)
        .orElseGet(() -> nearestAnnotation(context.getParent().orElseThrow()));
  }

  static Map<String, String> settings(String... entries) {
    Map<String, String> settings = new HashMap<>();
    for (String entry : entries) {
      String[] keyAndValue = entry.split("=", 2);
      if (keyAndValue.length < 2) {
        throw new ExtensionConfigurationException(
            "@RutileTest setting \"" + entry + "\" is not of the form key=value");
      }
      settings.put(keyAndValue[0].strip(), keyAndValue[1].strip());
    }
    return settings;
  }
}
