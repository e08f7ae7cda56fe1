package io.rutile.base.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the section that a record's settings belong to. By default it is the enclosing record's
 * section followed by the component's name.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.RECORD_COMPONENT})
public @interface Section {
  /** The full name when annotating a record; relative to the enclosing section on a component. */
  String value();

  /** Overrides of the record's defaults, such as {@code "write-buffer-size=32MB"}. */
  String[] defaults() default {};
}
