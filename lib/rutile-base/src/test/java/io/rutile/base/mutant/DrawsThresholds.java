package io.rutile.base.mutant;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A test that may call {@link Thresholds#draw}. It runs on a new instance of its class from {@link
 * ThresholdLoader}, so it gets its fixtures as parameters: no field is injected, and no {@code
 * BeforeEach} method runs there.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(ThresholdsExtension.class)
public @interface DrawsThresholds {}
