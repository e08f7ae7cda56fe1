package io.rutile.coprocessor.regexp;

import org.jspecify.annotations.Nullable;

/**
 * A cursor over the code points of a pattern. With {@code (?x)}, it skips whitespace and comments.
 */
class PatternText {
  static final int END = -1;

  final int[] pattern;
  int at;
  boolean skipsSpace;

  /** The first semantic error. It is deferred, because syntax errors anywhere take precedence. */
  private @Nullable RegexpException fault;

  PatternText(String pattern) {
    this.pattern = pattern.codePoints().toArray();
  }

  int next() {
    return at < pattern.length ? pattern[at] : END;
  }

  int afterNext() {
    return at + 1 < pattern.length ? pattern[at + 1] : END;
  }

  /** Skips one character and any ignored whitespace. Returns false at the end. */
  boolean advance() {
    at = Math.min(at + 1, pattern.length);
    skipSpace();
    return at < pattern.length;
  }

  void skipSpace() {
    while (skipsSpace && at < pattern.length) {
      if (Classes.SPACES.contains(pattern[at])) {
        at++;
      } else if (pattern[at] == '#') {
        while (at < pattern.length && pattern[at++] != '\n') {
          continue;
        }
      } else {
        return;
      }
    }
  }

  /** The character after the next one, skipping ignored whitespace. */
  int afterNextAndSpace() {
    int start = at;
    advance();
    int after = next();
    at = start;
    return after;
  }

  boolean take(String expected) {
    for (int i = 0; i < expected.length(); i++) {
      if (at + i >= pattern.length || pattern[at + i] != expected.charAt(i)) {
        return false;
      }
    }
    at += expected.length();
    return true;
  }

  String text(int from, int to) {
    return new String(pattern, from, to - from);
  }

  RegexpException error(int from, int to, String fault) {
    return RegexpException.at(pattern, from, to, fault);
  }

  /** An error at the next character. */
  RegexpException errorHere(String fault) {
    return error(at, Math.min(at + 1, pattern.length), fault);
  }

  void deferError(int from, int to, String message) {
    if (fault == null) {
      fault = error(from, to, message);
    }
  }

  void throwDeferredError() throws RegexpException {
    if (fault != null) {
      throw fault;
    }
  }
}
