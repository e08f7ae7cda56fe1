package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.regexp.Node.Assertion;
import io.rutile.coprocessor.type.Utf8;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A compiled regular expression, matched against UTF-8 text by a Pike VM. All NFA threads advance
 * together in priority order, so the time is at most the product of the text and program lengths. A
 * lazy {@link Automaton} speeds up tests that need no positions.
 *
 * <p>Owned by: the thread that runs the request. Its buffers are reused between texts.
 */
public final class Regexp {
  private static final int NONE = -1;
  private static final int[] NO_POSITIONS = {};

  /** The number of searches after which an automaton is worth building. */
  private static final long AUTOMATON_AFTER_SEARCHES = 32;

  private final Program program;
  private final int positions;
  private Threads currentThreads;
  private Threads nextThreads;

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
    this.currentThreads = new Threads();
    this.nextThreads = new Threads();
  }

  /**
   * Compiles a pattern.
   *
   * @param positions the number of offsets that {@link #find} reports: the start and end of the
   *     match, then of each group; 0 if only {@link #matches} is used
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

    /** The last generation in which each step was visited. {@link #clear} starts a new one. */
    private final long[] visitedGeneration = new long[program.length()];

    private long generation;

    void clear() {
      size = 0;
      generation++;
    }

    boolean tryVisit(int step) {
      boolean isFirst = visitedGeneration[step] != generation;
      visitedGeneration[step] = generation;
      return isFirst;
    }
  }

  /** Whether the pattern matches anywhere in {@code text[from, to)}, which must be valid UTF-8. */
  public boolean matches(byte[] text, int from, int to) {
    if (++searches == AUTOMATON_AFTER_SEARCHES) {
      automaton = Automaton.of(program);
    }
    Automaton dfa = automaton;
    if (dfa != null) {
      Boolean matched = dfa.matches(text, from, to);
      if (matched != null) {
        return matched;
      }
      automaton = null;
    }
    return find(text, from, to, from, NO_POSITIONS);
  }

  /**
   * Finds the first match at or after {@code start} in {@code input[begin, end)}.
   *
   * @param captures receives the positions; -1 for groups that did not participate or do not exist
   */
  public boolean find(byte[] input, int begin, int end, int start, int[] captures) {
    text = input;
    from = begin;
    to = end;
    boolean matched = false;
    currentThreads.clear();
    int pos = start;
    while (true) {
      if (!matched && !(program.isAnchored() && pos > from)) {
        pos = currentThreads.size == 0 && !program.isAnchored() ? skipToCandidate(pos) : pos;
        Arrays.fill(saved, NONE);
        addClosure(0, pos, currentThreads);
      } else if (currentThreads.size == 0) {
        return matched;
      }
      int width = pos < to ? width(pos) : 0;
      matched |= step(pos, width, captures);
      if (pos == to || matched && captures.length == 0) {
        return matched;
      }
      Threads swapped = currentThreads;
      currentThreads = nextThreads;
      nextThreads = swapped;
      pos += width;
    }
  }

  /** Skips to the next character that can start a match. */
  private int skipToCandidate(int pos) {
    CharacterClass firstCharacters = program.firstCharacters();
    int next = pos;
    while (next < to && !firstCharacters.contains(characterAt(next))) {
      next += width(next);
    }
    return next;
  }

  private int characterAt(int pos) {
    return text[pos] >= 0 ? text[pos] : Utf8.codePoint(text, pos, to);
  }

  private int width(int pos) {
    return text[pos] >= 0 ? 1 : Utf8.width(Utf8.codePoint(text, pos, to));
  }

  /** Advances all threads over the next character, if any. Returns true if one reached a match. */
  private boolean step(int pos, int width, int[] captures) {
    int character = width == 0 ? NONE : characterAt(pos);
    nextThreads.clear();
    for (int i = 0; i < currentThreads.size; i++) {
      int step = currentThreads.steps[i];
      if (program.kind(step) == Program.MATCH) {
        System.arraycopy(currentThreads.saved, i * positions, captures, 0, captures.length);
        // The remaining threads have lower priority.
        return true;
      }
      if (width > 0 && program.set(step).contains(character)) {
        System.arraycopy(currentThreads.saved, i * positions, saved, 0, positions);
        addClosure(program.next(step), pos + width, nextThreads);
      }
    }
    return false;
  }

  /** Adds the epsilon closure of a step, in priority order. */
  private void addClosure(int first, int pos, Threads threads) {
    int size = 0;
    pending[size++] = first;
    while (size > 0) {
      int step = pending[--size];
      if (step < 0) {
        saved[~step] = pending[--size];
        continue;
      }
      if (!threads.tryVisit(step)) {
        continue;
      }
      if (size + 3 > pending.length) {
        pending = Arrays.copyOf(pending, pending.length * 2);
      }
      switch (program.kind(step)) {
        case Program.BRANCH -> {
          pending[size++] = program.operand(step);
          pending[size++] = program.next(step);
        }
        case Program.SAVE -> {
          int position = program.operand(step);
          if (position < saved.length) {
            pending[size++] = saved[position];
            pending[size++] = ~position;
            saved[position] = pos;
          }
          pending[size++] = program.next(step);
        }
        case Program.ASSERT -> {
          if (assertionHolds(program.assertion(step), pos)) {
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

  private boolean assertionHolds(Assertion assertion, int pos) {
    return switch (assertion) {
      case TEXT_START -> pos == from;
      case TEXT_END -> pos == to;
      case LINE_START -> pos == from || text[pos - 1] == '\n';
      case LINE_END -> pos == to || text[pos] == '\n';
      case ANY_LINE_START ->
          pos == from
              || text[pos - 1] == '\n'
              || text[pos - 1] == '\r' && (pos == to || text[pos] != '\n');
      case ANY_LINE_END ->
          pos == to
              || text[pos] == '\r'
              || text[pos] == '\n' && (pos == from || text[pos - 1] != '\r');
      case WORD_BOUNDARY -> isAfter(Classes.WORDS, pos) != isBefore(Classes.WORDS, pos);
      case NO_WORD_BOUNDARY -> isAfter(Classes.WORDS, pos) == isBefore(Classes.WORDS, pos);
      case WORD_START -> !isAfter(Classes.WORDS, pos) && isBefore(Classes.WORDS, pos);
      case WORD_END -> isAfter(Classes.WORDS, pos) && !isBefore(Classes.WORDS, pos);
      case NOT_AFTER_WORD -> !isAfter(Classes.WORDS, pos);
      case NOT_BEFORE_WORD -> !isBefore(Classes.WORDS, pos);
      case ASCII_WORD_BOUNDARY ->
          isAfter(Classes.ASCII_WORDS, pos) != isBefore(Classes.ASCII_WORDS, pos);
      case NO_ASCII_WORD_BOUNDARY ->
          isAfter(Classes.ASCII_WORDS, pos) == isBefore(Classes.ASCII_WORDS, pos);
      case ASCII_WORD_START ->
          !isAfter(Classes.ASCII_WORDS, pos) && isBefore(Classes.ASCII_WORDS, pos);
      case ASCII_WORD_END ->
          isAfter(Classes.ASCII_WORDS, pos) && !isBefore(Classes.ASCII_WORDS, pos);
      case NOT_AFTER_ASCII_WORD -> !isAfter(Classes.ASCII_WORDS, pos);
      case NOT_BEFORE_ASCII_WORD -> !isBefore(Classes.ASCII_WORDS, pos);
    };
  }

  /** Whether the character before {@code pos} is in the class. */
  private boolean isAfter(CharacterClass set, int pos) {
    return pos > from
        && set.contains(Utf8.codePoint(text, Utf8.offsetFromEnd(text, from, pos, 1), to));
  }

  private boolean isBefore(CharacterClass set, int pos) {
    return pos < to && set.contains(Utf8.codePoint(text, pos, to));
  }

  /** The approximate memory of the program and the search state. */
  public long sizeBytes() {
    return (long) program.length() * (64 + 2 * Integer.BYTES * saved.length) + program.classBytes();
  }
}
