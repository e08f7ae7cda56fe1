package io.rutile.base.config;

import java.util.Optional;
import org.tomlj.Toml;
import org.tomlj.TomlParseResult;

/** Wraps the TOML parser, which crashes on some malformed input. */
final class TomlText {
  private TomlText() {}

  /**
   * The parse result, including its errors. Empty if the parser crashed without giving a position,
   * as it does on a control character after a comma in an inline table, or on very deep nesting.
   * Some crashes occur only with Java assertions enabled, as in tests.
   */
  static Optional<TomlParseResult> parse(String text) {
    try {
      return Optional.of(Toml.parse(stripBom(text)));
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      return Optional.empty();
    }
  }

  static String stripBom(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /** The error message for a text that {@link #parse} failed on. */
  static String parseFailureMessage(String source) {
    return source + ": invalid TOML: check for a control character or an unclosed inline table";
  }
}
