package io.rutile.base.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test once for each of {@code value} seeds, passed as its {@code long} parameter. The seed
 * appears in the run's name and in any failure. {@code -Drutile.seed=S} runs only that seed; {@code
 * -Drutile.seed.base=B} selects a different set of seeds.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(SeedsExtension.class)
public @interface Seeds {
  /** The number of seeds. */
  int value();
}
