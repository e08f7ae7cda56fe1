package io.rutile.base.config;

import java.util.Optional;
import org.tomlj.Toml;
import org.tomlj.TomlParseResult;

/** The TOML parser, kept from failing by itself on broken texts. */
final class TomlText {
  private TomlText() {}

  /**
   * What stands in the text, with its errors. Empty for texts on which the parser gives up without
   * saying where: a control character behind a comma in an inline table, or nesting without end.
   * (Some of these only fail where Java's assertions are on, as in tests.)
   */
  static Optional<TomlParseResult> parse(String text) {
    try {
      return Optional.of(Toml.parse(withoutMark(text)));
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      return Optional.empty();
    }
  }

  /** The text without the mark that some editors put before UTF-8. */
  static String withoutMark(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /** The complaint about a text that {@link #parse} gave up on. */
  static String unreadable(String source) {
    return source + ": invalid TOML: check for a control character or an unclosed inline table";
  }
}
