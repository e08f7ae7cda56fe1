package io.rutile.base.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares a record component as a setting. Everything else follows from the declaration: the
 * parsing of files and command lines, validation, online changes, the sample file and {@code
 * /config}.
 *
 * <p>The component is a boolean, a number, a string, a {@link java.time.Duration}, a {@link
 * ReadableSize}, a {@link ReadableDuration}, a list of strings or a map of strings.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Setting {
  /**
   * The key within the record's section, or the full key if it contains a dot. Defaults to the
   * component's name in kebab case: {@code maxOpenFiles} becomes {@code max-open-files}.
   */
  String key() default "";

  /** A one-sentence description, for the sample file and the docs. */
  String about();

  /** The default, in command-line syntax: {@code "8MB"}, {@code "a,b"}. */
  String byDefault() default "";

  /**
   * Whether the value, if not set, is derived from something else, such as the machine's memory.
   * Until then the component has its default, or is null if there is none.
   */
  boolean derived() default false;

  /** The minimum, written as in a file. */
  String min() default "";

  /** The maximum, written as in a file. */
  String max() default "";

  /**
   * Whether an earlier release accepted and ignored any integer for this key. Files written for
   * that release must still start a server, so an out-of-range integer in a file is ignored with a
   * warning.
   */
  boolean formerlyIgnored() default false;

  /** Whether the setting is kept only for compatibility. A file that sets it gets a warning. */
  boolean obsolete() default false;

  /** The allowed values; for a list, those of its elements. */
  String[] oneOf() default {};

  /** Whether the number is a size in bytes, which is written with a unit. */
  boolean bytes() default false;

  /** Whether a bare number is accepted as milliseconds, as in older files. */
  boolean alsoMillis() default false;

  /** Whether it can be changed at runtime. The code that uses it must then apply such changes. */
  boolean online() default false;

  /** Whether it is a credential, which is masked wherever the configuration is shown. */
  boolean secret() default false;

  /** Whether it is for tests, and can only be set from code. */
  boolean internal() default false;
}
