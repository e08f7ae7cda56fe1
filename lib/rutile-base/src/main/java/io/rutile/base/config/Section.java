package io.rutile.base.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the section that the settings of a record stand in. A record without one has that of the
 * record around it, with the component's name behind.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.RECORD_COMPONENT})
public @interface Section {
  /** Of a record, the whole name; of a component, that behind the section around it. */
  String value();

  /** Defaults that are other ones here than in the record: {@code "write-buffer-size=32MB"}. */
  String[] defaults() default {};
}
