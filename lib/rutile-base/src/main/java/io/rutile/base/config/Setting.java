package io.rutile.base.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares a setting: a component of the record by which the code that uses it gets its value. All
 * else follows from the declaration: how files and command lines are read, which values are
 * refused, what may change while running, the sample file and {@code /config}.
 *
 * <p>A component is a boolean, a number, a string, a {@link java.time.Duration}, a list of strings
 * or a table of strings; {@link ReadableSize} and {@link ReadableDuration} keep the unit in which a
 * value was written.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Setting {
  /**
   * Its key in the section of the record, or with a dot in it, the whole key; the component's name
   * when empty: {@code maxOpenFiles} is {@code max-open-files}.
   */
  String key() default "";

  /** One sentence on what it does, for the sample file and the docs. */
  String about();

  /** The default as a command line has it: {@code "8MB"}, {@code "a,b"}. */
  String byDefault() default "";

  /**
   * Whether the default holds only until something better is known, such as the machine's memory.
   * Without a default the component is null until then.
   */
  boolean derived() default false;

  /** The least value, written as in a file. */
  String min() default "";

  /** The greatest value. */
  String max() default "";

  /**
   * Whether a release accepted any integer for this key, and ignored it. Its files must still start
   * a server, so in a file an integer out of range is ignored with a warning.
   */
  boolean formerlyIgnored() default false;

  /** The values that it, or each element of a list, may have. */
  String[] oneOf() default {};

  /** Whether a number is one of bytes, which files write with their unit. */
  boolean bytes() default false;

  /** Whether a bare number is a duration in milliseconds, as older files have it. */
  boolean alsoMillis() default false;

  /** Whether it may change while the process runs: then somebody has to follow the change. */
  boolean online() default false;

  /** Whether it is a credential, which is masked wherever the configuration is shown. */
  boolean secret() default false;

  /** Whether only code can set it, as tests do. */
  boolean internal() default false;
}
