package io.rutile.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Injects a {@link TestCluster} into the constructors, test methods and lifecycle methods of a
 * JUnit 5 or 6 test.
 *
 * <pre>
 * &#64;RutileTest(stores = 3)
 * class OrdersTest {
 *   &#64;Test
 *   void survivesACrash(TestCluster cluster) { ... }
 * }
 * </pre>
 *
 * <p>Tests that ask for the same stores and settings {@linkplain TestCluster#shared share} one
 * cluster and its data. Killed and paused stores are brought back after each test. An annotation on
 * a method or nested class overrides the enclosing one.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(TestClusterExtension.class)
public @interface RutileTest {
  /** The number of stores. It takes three to survive the loss of one. */
  int stores() default 1;

  /** Store settings as {@code key=value}, such as {@code storage.api-version=2}. */
  String[] settings() default {};
}
