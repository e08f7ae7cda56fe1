package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.regexp.Node.Alternation;
import io.rutile.coprocessor.regexp.Node.Assertion;
import io.rutile.coprocessor.regexp.Node.CharClass;
import io.rutile.coprocessor.regexp.Node.Flags;
import io.rutile.coprocessor.regexp.Node.Group;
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

  /** Reserves memory for a class. A two-character escape can expand to kilobytes of ranges. */
  private Node reserveClassMemory(Node node) {
    if (node instanceof CharClass(CharacterClass set)) {
      classBytes += (long) Integer.BYTES * set.ranges().length;
      QueryMemory.reserveScratch(classBytes);
    }
    return node;
  }

  Node parse() throws RegexpException {
    Node root = parseAlternation(-1);
    throwDeferredError();
    return root;
  }

  /** Parses to the end of the group at {@code groupStart}, or of the pattern if that is -1. */
  private Node parseAlternation(int groupStart) throws RegexpException {
    List<Node> branches = new ArrayList<>();
    List<Node> parts = new ArrayList<>();
    while (true) {
      skipSpace();
      int character = peek();
      if (character == END || character == ')') {
        if (character == END && groupStart >= 0) {
          throw error(groupStart, groupStart + 1, "unclosed group");
        }
        if (character == ')' && groupStart < 0) {
          throw errorHere("unopened group");
        }
        branches.add(new Sequence(parts));
        return branches.size() == 1 ? branches.getFirst() : new Alternation(branches);
      }
      switch (character) {
        case '|' -> {
          branches.add(new Sequence(parts));
          parts = new ArrayList<>();
          pos++;
        }
        case '(' -> parts.add(parseGroup());
        case '[' -> parts.add(reserveClassMemory(new CharClass(parseBracketedClass())));
        case '?' -> repeat(parts, 0, 1);
        case '*' -> repeat(parts, 0, -1);
        case '+' -> repeat(parts, 1, -1);
        case '{' -> repeatCounted(parts);
        case '\\' -> parts.add(reserveClassMemory(parseEscape().node()));
        default -> parts.add(parseAtom());
      }
    }
  }

  private Node parseAtom() {
    int start = pos++;
    return switch (pattern[start]) {
      case '.' -> {
        if (!hasFlag(UNICODE)) {
          deferError(start, pos, "pattern can match invalid UTF-8");
        }
        yield new CharClass(
            hasFlag(DOT_ALL)
                ? CharacterClass.ALL
                : hasFlag(CRLF) ? LINE_ENDS.negate() : LINE_FEED.negate());
      }
      case '^' ->
          new Node.Assert(
              !hasFlag(MULTI_LINE)
                  ? Assertion.TEXT_START
                  : hasFlag(CRLF) ? Assertion.ANY_LINE_START : Assertion.LINE_START);
      case '$' ->
          new Node.Assert(
              !hasFlag(MULTI_LINE)
                  ? Assertion.TEXT_END
                  : hasFlag(CRLF) ? Assertion.ANY_LINE_END : Assertion.LINE_END);
      default -> literal(start, pattern[start]).node();
    };
  }

  private Node popRepeatOperand(List<Node> parts) throws RegexpException {
    if (parts.isEmpty() || parts.getLast() instanceof Flags) {
      throw error(pos, pos, "repetition operator missing expression");
    }
    return parts.removeLast();
  }

  private void repeat(List<Node> parts, int min, int max) throws RegexpException {
    Node operand = popRepeatOperand(parts);
    pos++;
    parts.add(new Repeat(operand, min, max, greedy()));
  }

  private boolean greedy() {
    boolean lazy = peek() == '?';
    if (lazy) {
      pos++;
    }
    return lazy == hasFlag(SWAP_GREED);
  }

  /** Parses a counted repetition: {@code {2}}, {@code {2,}} or {@code {2,3}}. */
  private void repeatCounted(List<Node> parts) throws RegexpException {
    Node operand = popRepeatOperand(parts);
    int start = pos;
    requireMore(start);
    Count min = parseCount();
    if (peek() == END) {
      throw error(start, pos, UNCLOSED_REPETITION);
    }
    long max = min.number;
    if (peek() == ',') {
      requireMore(start);
      max = -1;
      if (peek() != '}') {
        checkCount(min);
        Count limit = parseCount();
        checkCount(limit);
        max = limit.number;
      }
    }
    checkCount(min);
    if (peek() != '}') {
      throw error(start, pos, UNCLOSED_REPETITION);
    }
    advance();
    boolean greedy = greedy();
    if (max >= 0 && min.number > max) {
      throw error(start, pos, "invalid repetition count range, the start must be <= the end");
    }
    parts.add(
        new Repeat(
            operand,
            (int) Math.min(min.number, Integer.MAX_VALUE),
            (int) Math.min(max, Integer.MAX_VALUE),
            greedy));
  }

  private void requireMore(int start) throws RegexpException {
    if (!advance()) {
      throw error(start, pos, UNCLOSED_REPETITION);
    }
  }

  /** A repetition count, or -1 if it is missing, and its position. */
  private record Count(long number, int from, int to) {}

  private void checkCount(Count count) throws RegexpException {
    if (count.number < 0) {
      throw error(count.from, count.to, "repetition quantifier expects a valid decimal");
    }
    if (count.number > 0xFFFF_FFFFL) {
      throw error(count.from, count.to, "decimal literal invalid");
    }
  }

  private Count parseCount() {
    skipSpaces();
    int start = pos;
    long number = -1;
    while (peek() >= '0' && peek() <= '9') {
      number = Math.min(Math.max(number, 0) * 10 + peek() - '0', 1L << 33);
      advance();
    }
    int end = pos;
    skipSpaces();
    return new Count(number, start, end);
  }

  private void skipSpaces() {
    while (peek() != END && Classes.SPACES.contains(peek())) {
      pos++;
    }
  }

  private Node parseGroup() throws RegexpException {
    int start = pos;
    advance();
    if (consume("?=") || consume("?!") || consume("?<=") || consume("?<!")) {
      throw error(
          start, pos, "look-around, including look-ahead and look-behind, is not supported");
    }
    int flagsBefore = flags;
    boolean ignoreWhitespaceBefore = ignoreWhitespace;
    int number = 0;
    int questionMarkPos = pos;
    if (consume("?P<") || consume("?<")) {
      number = ++groups;
      parseGroupName();
    } else if (consume("?")) {
      if (peek() == END) {
        throw error(start, start + 1, "unclosed group");
      }
      if (parseFlags(questionMarkPos)) {
        return new Flags();
      }
    } else {
      number = ++groups;
    }
    enterNested(start);
    Node inner = parseAlternation(start);
    depth--;
    pos++;
    flags = flagsBefore;
    ignoreWhitespace = ignoreWhitespaceBefore;
    return new Group(number, inner);
  }

  private void parseGroupName() throws RegexpException {
    int start = pos;
    while (peek() != '>' && peek() != END) {
      int character = peek();
      boolean allowed =
          character == '_'
              || Character.isAlphabetic(character)
              || pos > start
                  && (character == '.'
                      || character == '['
                      || character == ']'
                      || isNumeric(character));
      if (!allowed) {
        throw errorHere("invalid capture group character");
      }
      pos++;
    }
    if (peek() == END) {
      throw error(pos, pos, "unclosed capture group name");
    }
    if (pos == start) {
      throw error(start, start, "empty capture group name");
    }
    Integer firstOccurrence = names.putIfAbsent(text(start, pos), start);
    if (firstOccurrence != null) {
      throw RegexpException.forSpan(
          pattern,
          start,
          pos,
          firstOccurrence,
          firstOccurrence + pos - start,
          "duplicate capture group name");
    }
    pos++;
  }

  private static boolean isNumeric(int character) {
    int type = Character.getType(character);
    return type == Character.DECIMAL_DIGIT_NUMBER
        || type == Character.LETTER_NUMBER
        || type == Character.OTHER_NUMBER;
  }

  /** Parses flags up to {@code :} or {@code )}. Returns true at {@code )}, where no group opens. */
  private boolean parseFlags(int questionMarkPos) throws RegexpException {
    int start = pos;
    int negation = -1;
    int newFlags = flags;
    boolean newIgnoreWhitespace = ignoreWhitespace;
    while (peek() != ':' && peek() != ')') {
      int letter = peek();
      int firstOccurrence = text(start, pos).indexOf(letter);
      if (letter == '-') {
        if (negation >= 0) {
          throw duplicateError(start + firstOccurrence, "flag negation operator repeated");
        }
        negation = pos;
      } else {
        int bit = FLAG_LETTERS.indexOf(letter);
        if (bit < 0 && letter != 'x') {
          throw errorHere("unrecognized flag");
        }
        if (firstOccurrence >= 0) {
          throw duplicateError(start + firstOccurrence, "duplicate flag");
        }
        if (bit < 0) {
          newIgnoreWhitespace = negation < 0;
        } else {
          newFlags = negation < 0 ? newFlags | 1 << bit : newFlags & ~(1 << bit);
        }
      }
      pos++;
      if (peek() == END) {
        throw error(pos, pos, "expected flag but got end of regex");
      }
    }
    if (negation >= 0 && negation == pos - 1) {
      throw error(negation, pos, "dangling flag negation operator");
    }
    boolean standalone = peek() == ')';
    if (standalone && pos == start) {
      throw error(questionMarkPos, questionMarkPos, "repetition operator missing expression");
    }
    pos++;
    flags = newFlags;
    ignoreWhitespace = newIgnoreWhitespace;
    return standalone;
  }

  private RegexpException duplicateError(int firstOccurrence, String reason) {
    return RegexpException.forSpan(
        pattern, pos, pos + 1, firstOccurrence, firstOccurrence + 1, reason);
  }
}
