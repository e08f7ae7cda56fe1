package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.regexp.Node.Assertion;
import io.rutile.coprocessor.type.Utf8;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A compiled regular expression, matched against UTF-8 text by a Pike VM. All NFA threads advance
 * together in priority order, so the time is at most the product of the text and pattern lengths. A
 * lazy {@link Automaton} speeds up tests that need no positions.
 *
 * <p>Owned by: the thread that runs the request. Its buffers are reused between texts.
 */
public final class Regexp {
  private static final int NONE = -1;
  private static final int[] NO_POSITIONS = {};

  /** The number of texts after which an automaton is worth building. */
  private static final long AUTOMATON_AFTER_SEARCHES = 32;

  private final Program program;
  private final int positions;
  private Threads current;
  private Threads following;

  /** A stack of steps to visit and of capture positions to restore. */
  private int[] pending = new int[32];

  private final int[] saved;
  private long searches;
  private @Nullable Automaton automaton;
  private byte[] text = {};
  private int from;
  private int to;

  private Regexp(Program program, int positions) {
    this.program = program;
    this.positions = positions;
    this.saved = new int[positions];
    this.current = new Threads();
    this.following = new Threads();
  }

  /**
   * @param positions the number of offsets that {@link #find} reports: the start and end of the
   *     match, then of each group; 0 if only {@link #isIn} is used
   */
  public static Regexp compile(String pattern, int positions) throws RegexpException {
    return new Regexp(Program.of(pattern), positions);
  }

  /**
   * The NFA threads at one position in the text: the steps that consume a character or end the
   * match, each with its capture positions.
   */
  private final class Threads {
    final int[] steps = new int[program.length()];
    final int[] saved = new int[Math.multiplyExact(program.length(), positions)];
    int size;

    /** The last round in which each step was visited. */
    private final long[] reached = new long[program.length()];

    private long round;

    void clear() {
      size = 0;
      round++;
    }

    boolean reach(int step) {
      boolean isFirst = reached[step] != round;
      reached[step] = round;
      return isFirst;
    }
  }

  /** Whether the pattern matches anywhere in {@code text[from, to)}, which must be valid UTF-8. */
  public boolean isIn(byte[] text, int from, int to) {
    if (++searches == AUTOMATON_AFTER_SEARCHES) {
      automaton = Automaton.of(program);
    }
    Automaton fast = automaton;
    if (fast != null) {
      Boolean answer = fast.isIn(text, from, to);
      if (answer != null) {
        return answer;
      }
      automaton = null;
    }
    return find(text, from, to, from, NO_POSITIONS);
  }

  /**
   * Finds the first match at or after {@code start} in {@code searched[begin, end)}.
   *
   * @param found receives the positions; -1 for groups that did not participate or do not exist
   */
  public boolean find(byte[] searched, int begin, int end, int start, int[] found) {
    text = searched;
    from = begin;
    to = end;
    boolean matched = false;
    current.clear();
    int at = start;
    while (true) {
      if (!matched && !(program.isAnchored() && at > from)) {
        at = current.size == 0 && !program.isAnchored() ? skip(at) : at;
        Arrays.fill(saved, NONE);
        follow(0, at, current);
      } else if (current.size == 0) {
        return matched;
      }
      int width = at < to ? width(at) : 0;
      matched |= take(at, width, found);
      if (at == to || matched && found.length == 0) {
        return matched;
      }
      Threads last = current;
      current = following;
      following = last;
      at += width;
    }
  }

  /** Skips to the next character that can start a match. */
  private int skip(int at) {
    CharacterClass firstCharacters = program.firstCharacters();
    int next = at;
    while (next < to && !firstCharacters.contains(characterAt(next))) {
      next += width(next);
    }
    return next;
  }

  private int characterAt(int at) {
    return text[at] >= 0 ? text[at] : Utf8.codePoint(text, at, to);
  }

  private int width(int at) {
    return text[at] >= 0 ? 1 : Utf8.width(Utf8.codePoint(text, at, to));
  }

  /** Advances all threads over the next character, if any. Returns true if one reached a match. */
  private boolean take(int at, int width, int[] found) {
    int character = width == 0 ? NONE : characterAt(at);
    following.clear();
    for (int i = 0; i < current.size; i++) {
      int step = current.steps[i];
      if (program.kind(step) == Program.MATCH) {
        System.arraycopy(current.saved, i * positions, found, 0, found.length);
        // The remaining threads have lower priority.
        return true;
      }
      if (width > 0 && program.set(step).contains(character)) {
        System.arraycopy(current.saved, i * positions, saved, 0, positions);
        follow(program.next(step), at + width, following);
      }
    }
    return false;
  }

  /** Adds the epsilon closure of a step, in priority order. */
  private void follow(int first, int at, Threads threads) {
    int size = 0;
    pending[size++] = first;
    while (size > 0) {
      int step = pending[--size];
      if (step < 0) {
        saved[~step] = pending[--size];
        continue;
      }
      if (!threads.reach(step)) {
        continue;
      }
      if (size + 3 > pending.length) {
        pending = Arrays.copyOf(pending, pending.length * 2);
      }
      switch (program.kind(step)) {
        case Program.BRANCH -> {
          pending[size++] = program.other(step);
          pending[size++] = program.next(step);
        }
        case Program.SAVE -> {
          int position = program.other(step);
          if (position < saved.length) {
            pending[size++] = saved[position];
            pending[size++] = ~position;
            saved[position] = at;
          }
          pending[size++] = program.next(step);
        }
        case Program.ASSERT -> {
          if (isAt(program.assertion(step), at)) {
            pending[size++] = program.next(step);
          }
        }
        default -> {
          System.arraycopy(saved, 0, threads.saved, threads.size * positions, positions);
          threads.steps[threads.size++] = step;
        }
      }
    }
  }

  private boolean isAt(Assertion assertion, int at) {
    return switch (assertion) {
      case TEXT_START -> at == from;
      case TEXT_END -> at == to;
      case LINE_START -> at == from || text[at - 1] == '\n';
      case LINE_END -> at == to || text[at] == '\n';
      case ANY_LINE_START ->
          at == from
              || text[at - 1] == '\n'
              || text[at - 1] == '\r' && (at == to || text[at] != '\n');
      case ANY_LINE_END ->
          at == to || text[at] == '\r' || text[at] == '\n' && (at == from || text[at - 1] != '\r');
      case WORD_BOUNDARY -> isAfter(Classes.WORDS, at) != isBefore(Classes.WORDS, at);
      case NO_WORD_BOUNDARY -> isAfter(Classes.WORDS, at) == isBefore(Classes.WORDS, at);
      case WORD_START -> !isAfter(Classes.WORDS, at) && isBefore(Classes.WORDS, at);
      case WORD_END -> isAfter(Classes.WORDS, at) && !isBefore(Classes.WORDS, at);
      case NOT_AFTER_WORD -> !isAfter(Classes.WORDS, at);
      case NOT_BEFORE_WORD -> !isBefore(Classes.WORDS, at);
      case ASCII_WORD_BOUNDARY ->
          isAfter(Classes.ASCII_WORDS, at) != isBefore(Classes.ASCII_WORDS, at);
      case NO_ASCII_WORD_BOUNDARY ->
          isAfter(Classes.ASCII_WORDS, at) == isBefore(Classes.ASCII_WORDS, at);
      case ASCII_WORD_START ->
          !isAfter(Classes.ASCII_WORDS, at) && isBefore(Classes.ASCII_WORDS, at);
      case ASCII_WORD_END -> isAfter(Classes.ASCII_WORDS, at) && !isBefore(Classes.ASCII_WORDS, at);
      case NOT_AFTER_ASCII_WORD -> !isAfter(Classes.ASCII_WORDS, at);
      case NOT_BEFORE_ASCII_WORD -> !isBefore(Classes.ASCII_WORDS, at);
    };
  }

  /** Whether the character before {@code at} is in the class. */
  private boolean isAfter(CharacterClass set, int at) {
    return at > from
        && set.contains(Utf8.codePoint(text, Utf8.offsetFromEnd(text, from, at, 1), to));
  }

  private boolean isBefore(CharacterClass set, int at) {
    return at < to && set.contains(Utf8.codePoint(text, at, to));
  }

  /** The approximate memory of the program and the search state. */
  public long sizeBytes() {
    return (long) program.length() * (64 + 2 * Integer.BYTES * saved.length) + program.classBytes();
  }
}
