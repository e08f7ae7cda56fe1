package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.regexp.Node.Assertion;
import io.rutile.coprocessor.regexp.Node.Choice;
import io.rutile.coprocessor.regexp.Node.Flags;
import io.rutile.coprocessor.regexp.Node.Group;
import io.rutile.coprocessor.regexp.Node.OneOf;
import io.rutile.coprocessor.regexp.Node.Repeat;
import io.rutile.coprocessor.regexp.Node.Sequence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Parses a pattern: alternations, groups, repetitions and flags. Single use. */
final class Parser extends ClassParser {
  private static final CharacterClass LINE_FEED = CharacterClass.of('\n', '\n');
  private static final CharacterClass LINE_ENDS = CharacterClass.of('\n', '\n', '\r', '\r');
  private static final String UNCLOSED_REPETITION = "unclosed counted repetition";
  private static final String FLAG_LETTERS = "imsUuR";

  /** The position of each named group's name in the pattern. */
  private final Map<String, Integer> names = new HashMap<>();

  private int groups;
  private long classBytes;

  Parser(String pattern) {
    super(pattern);
  }

  /** The memory of the character classes that {@link #parse} found. */
  long classBytes() {
    return classBytes;
  }

  /**
   * Reserves memory for a character class. A two-character escape can expand to kilobytes of
   * Unicode ranges.
   */
  private Node reserved(Node node) {
    if (node instanceof OneOf(CharacterClass set)) {
      classBytes += (long) Integer.BYTES * set.ranges().length;
      QueryMemory.reserveScratch(classBytes);
    }
    return node;
  }

  Node parse() throws RegexpException {
    Node all = choice(-1);
    throwDeferredError();
    return all;
  }

  /**
   * Parses to the end of the group that starts at {@code opened}, or of the pattern if it is -1.
   */
  private Node choice(int opened) throws RegexpException {
    List<Node> branches = new ArrayList<>();
    List<Node> parts = new ArrayList<>();
    while (true) {
      skipSpace();
      int character = next();
      if (character == END || character == ')') {
        if (character == END && opened >= 0) {
          throw error(opened, opened + 1, "unclosed group");
        }
        if (character == ')' && opened < 0) {
          throw errorHere("unopened group");
        }
        branches.add(new Sequence(parts));
        return branches.size() == 1 ? branches.getFirst() : new Choice(branches);
      }
      switch (character) {
        case '|' -> {
          branches.add(new Sequence(parts));
          parts = new ArrayList<>();
          at++;
        }
        case '(' -> parts.add(group());
        case '[' -> parts.add(reserved(new OneOf(brackets())));
        case '?' -> repeat(parts, 0, 1);
        case '*' -> repeat(parts, 0, -1);
        case '+' -> repeat(parts, 1, -1);
        case '{' -> repeatCounted(parts);
        case '\\' -> parts.add(reserved(escape().node()));
        default -> parts.add(single());
      }
    }
  }

  private Node single() {
    int start = at++;
    return switch (pattern[start]) {
      case '.' -> {
        if (!has(UNICODE)) {
          deferError(start, at, "pattern can match invalid UTF-8");
        }
        yield new OneOf(
            has(DOT_ALL)
                ? CharacterClass.ALL
                : has(CRLF) ? LINE_ENDS.negate() : LINE_FEED.negate());
      }
      case '^' ->
          new Node.At(
              !has(MULTI_LINE)
                  ? Assertion.TEXT_START
                  : has(CRLF) ? Assertion.ANY_LINE_START : Assertion.LINE_START);
      case '$' ->
          new Node.At(
              !has(MULTI_LINE)
                  ? Assertion.TEXT_END
                  : has(CRLF) ? Assertion.ANY_LINE_END : Assertion.LINE_END);
      default -> literal(start, pattern[start]).node();
    };
  }

  private Node repeated(List<Node> parts) throws RegexpException {
    if (parts.isEmpty() || parts.getLast() instanceof Flags) {
      throw error(at, at, "repetition operator missing expression");
    }
    return parts.removeLast();
  }

  private void repeat(List<Node> parts, int min, int max) throws RegexpException {
    Node part = repeated(parts);
    at++;
    parts.add(new Repeat(part, min, max, greedy()));
  }

  private boolean greedy() {
    boolean lazy = next() == '?';
    if (lazy) {
      at++;
    }
    return lazy == has(SWAP_GREED);
  }

  /** Parses a counted repetition: {@code {2}}, {@code {2,}} or {@code {2,3}}. */
  private void repeatCounted(List<Node> parts) throws RegexpException {
    Node part = repeated(parts);
    int start = at;
    requireMore(start);
    Count min = count();
    if (next() == END) {
      throw error(start, at, UNCLOSED_REPETITION);
    }
    long max = min.number;
    if (next() == ',') {
      requireMore(start);
      max = -1;
      if (next() != '}') {
        require(min);
        Count limit = count();
        require(limit);
        max = limit.number;
      }
    }
    require(min);
    if (next() != '}') {
      throw error(start, at, UNCLOSED_REPETITION);
    }
    advance();
    boolean greedy = greedy();
    if (max >= 0 && min.number > max) {
      throw error(start, at, "invalid repetition count range, the start must be <= the end");
    }
    parts.add(
        new Repeat(
            part,
            (int) Math.min(min.number, Integer.MAX_VALUE),
            (int) Math.min(max, Integer.MAX_VALUE),
            greedy));
  }

  private void requireMore(int start) throws RegexpException {
    if (!advance()) {
      throw error(start, at, UNCLOSED_REPETITION);
    }
  }

  /** A repetition count, or -1 if it is missing, and its position. */
  private record Count(long number, int from, int to) {}

  private void require(Count count) throws RegexpException {
    if (count.number < 0) {
      throw error(count.from, count.to, "repetition quantifier expects a valid decimal");
    }
    if (count.number > 0xFFFF_FFFFL) {
      throw error(count.from, count.to, "decimal literal invalid");
    }
  }

  private Count count() {
    skipSpaces();
    int start = at;
    long number = -1;
    while (next() >= '0' && next() <= '9') {
      number = Math.min(Math.max(number, 0) * 10 + next() - '0', 1L << 33);
      advance();
    }
    int end = at;
    skipSpaces();
    return new Count(number, start, end);
  }

  private void skipSpaces() {
    while (next() != END && Classes.SPACES.contains(next())) {
      at++;
    }
  }

  private Node group() throws RegexpException {
    int start = at;
    advance();
    if (take("?=") || take("?!") || take("?<=") || take("?<!")) {
      throw error(start, at, "look-around, including look-ahead and look-behind, is not supported");
    }
    int flagsBefore = flags;
    boolean skippedSpace = skipsSpace;
    int number = 0;
    int question = at;
    if (take("?P<") || take("?<")) {
      number = ++groups;
      name();
    } else if (take("?")) {
      if (next() == END) {
        throw error(start, start + 1, "unclosed group");
      }
      if (flags(question)) {
        return new Flags();
      }
    } else {
      number = ++groups;
    }
    enter(start);
    Node inner = choice(start);
    depth--;
    at++;
    flags = flagsBefore;
    skipsSpace = skippedSpace;
    return new Group(number, inner);
  }

  private void name() throws RegexpException {
    int start = at;
    while (next() != '>' && next() != END) {
      int character = next();
      boolean allowed =
          character == '_'
              || Character.isAlphabetic(character)
              || at > start
                  && (character == '.'
                      || character == '['
                      || character == ']'
                      || isNumeric(character));
      if (!allowed) {
        throw errorHere("invalid capture group character");
      }
      at++;
    }
    if (next() == END) {
      throw error(at, at, "unclosed capture group name");
    }
    if (at == start) {
      throw error(start, start, "empty capture group name");
    }
    Integer other = names.putIfAbsent(text(start, at), start);
    if (other != null) {
      throw RegexpException.at(
          pattern, start, at, other, other + at - start, "duplicate capture group name");
    }
    at++;
  }

  private static boolean isNumeric(int character) {
    int type = Character.getType(character);
    return type == Character.DECIMAL_DIGIT_NUMBER
        || type == Character.LETTER_NUMBER
        || type == Character.OTHER_NUMBER;
  }

  /**
   * Parses flags up to {@code :} or {@code )}. Returns true for the latter, which opens no group.
   */
  private boolean flags(int question) throws RegexpException {
    int start = at;
    int negation = -1;
    int changed = flags;
    boolean skips = skipsSpace;
    while (next() != ':' && next() != ')') {
      int letter = next();
      int before = text(start, at).indexOf(letter);
      if (letter == '-') {
        if (negation >= 0) {
          throw twice(start + before, "flag negation operator repeated");
        }
        negation = at;
      } else {
        int bit = FLAG_LETTERS.indexOf(letter);
        if (bit < 0 && letter != 'x') {
          throw errorHere("unrecognized flag");
        }
        if (before >= 0) {
          throw twice(start + before, "duplicate flag");
        }
        if (bit < 0) {
          skips = negation < 0;
        } else {
          changed = negation < 0 ? changed | 1 << bit : changed & ~(1 << bit);
        }
      }
      at++;
      if (next() == END) {
        throw error(at, at, "expected flag but got end of regex");
      }
    }
    if (negation >= 0 && negation == at - 1) {
      throw error(negation, at, "dangling flag negation operator");
    }
    boolean alone = next() == ')';
    if (alone && at == start) {
      throw error(question, question, "repetition operator missing expression");
    }
    at++;
    flags = changed;
    skipsSpace = skips;
    return alone;
  }

  private RegexpException twice(int before, String reason) {
    return RegexpException.at(pattern, at, at + 1, before, before + 1, reason);
  }
}
