package io.rutile.coprocessor.regexp;

import org.jspecify.annotations.Nullable;

/**
 * A cursor over the code points of a pattern. With {@code (?x)}, it skips whitespace and comments.
 */
class PatternCursor {
  static final int END = -1;

  final int[] pattern;
  int pos;
  boolean ignoreWhitespace;

  /** The first semantic error. It is deferred, because syntax errors anywhere take precedence. */
  private @Nullable RegexpException deferredError;

  PatternCursor(String pattern) {
    this.pattern = pattern.codePoints().toArray();
  }

  int peek() {
    return pos < pattern.length ? pattern[pos] : END;
  }

  int peekSecond() {
    return pos + 1 < pattern.length ? pattern[pos + 1] : END;
  }

  /** Skips one character and any ignored whitespace. Returns false at the end. */
  boolean advance() {
    pos = Math.min(pos + 1, pattern.length);
    skipSpace();
    return pos < pattern.length;
  }

  void skipSpace() {
    while (ignoreWhitespace && pos < pattern.length) {
      if (Classes.SPACES.contains(pattern[pos])) {
        pos++;
      } else if (pattern[pos] == '#') {
        while (pos < pattern.length && pattern[pos++] != '\n') {
          continue;
        }
      } else {
        return;
      }
    }
  }

  /** The character after the next one, skipping ignored whitespace. */
  int peekSecondSkippingSpace() {
    int start = pos;
    advance();
    int after = peek();
    pos = start;
    return after;
  }

  boolean consume(String expected) {
    for (int i = 0; i < expected.length(); i++) {
      if (pos + i >= pattern.length || pattern[pos + i] != expected.charAt(i)) {
        return false;
      }
    }
    pos += expected.length();
    return true;
  }

  String text(int from, int to) {
    return new String(pattern, from, to - from);
  }

  RegexpException error(int from, int to, String message) {
    return RegexpException.forSpan(pattern, from, to, message);
  }

  /** An error at the next character. */
  RegexpException errorHere(String message) {
    return error(pos, Math.min(pos + 1, pattern.length), message);
  }

  void deferError(int from, int to, String message) {
    if (deferredError == null) {
      deferredError = error(from, to, message);
    }
  }

  void throwDeferredError() throws RegexpException {
    if (deferredError != null) {
      throw deferredError;
    }
  }
}
