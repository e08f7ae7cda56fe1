package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.regexp.Node.Assertion;
import io.rutile.coprocessor.type.Utf8;
import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A lazy DFA that decides whether a pattern matches anywhere in a text, but not where, with one
 * table lookup per character. A state is a set of NFA instructions, and is built when a text first
 * reaches it. Characters that no instruction distinguishes form an equivalence class, which has one
 * column in the table.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class Automaton {
  /** States are numbered from 1, because 0 marks a transition that is not computed yet. */
  private static final int START = 1;

  private static final int MATCHED = -1;
  private static final int FULL = -2;

  /** Limits on table entries and state bits, which bound a pattern's memory. */
  private static final int MAX_ENTRIES = 1 << 18;

  private static final long MAX_BITS = 1L << 24;

  private static final int MAX_CLASSES = 1 << 10;

  /** The approximate memory of a state, excluding its bit set's words and its row of the table. */
  private static final int STATE_BYTES = 128;

  private final Program program;

  /** The ascending start of each character range, and the range's equivalence class. */
  private final int[] bounds;

  private final int[] rangeClasses;
  private final int[] asciiClasses = new int[128];
  private final int classCount;

  /** A representative character of each class. */
  private final int[] representatives;

  private final Map<State, Integer> stateIds = new HashMap<>();
  private final List<State> states = new ArrayList<>();
  private int[] table;

  /**
   * A DFA state.
   *
   * @param steps the NFA instructions that consume a character
   * @param atEnd whether the pattern matches if the text ends here
   */
  private record State(BitSet steps, boolean atEnd) {}

  private Automaton(Program program, int[] bounds, int[] rangeClasses, int classCount) {
    this.program = program;
    this.bounds = bounds;
    this.rangeClasses = rangeClasses;
    this.classCount = classCount;
    this.representatives = new int[classCount];
    for (int i = bounds.length - 1; i >= 0; i--) {
      representatives[rangeClasses[i]] = bounds[i];
    }
    for (int character = 0; character < asciiClasses.length; character++) {
      asciiClasses[character] = classOf(character);
    }
    this.table = new int[classCount * 8];
  }

  /** Returns null if the pattern has line or word assertions, or too many equivalence classes. */
  static @Nullable Automaton of(Program program) {
    TreeSet<Integer> boundaries = new TreeSet<>(List.of(0));
    Map<IntBuffer, CharacterClass> sets = new HashMap<>();
    for (int step = 0; step < program.length(); step++) {
      if (program.kind(step) == Program.ASSERT
          && program.assertion(step) != Assertion.TEXT_START
          && program.assertion(step) != Assertion.TEXT_END) {
        return null;
      }
      if (program.kind(step) == Program.CONSUME) {
        int[] ranges = program.set(step).ranges();
        sets.putIfAbsent(IntBuffer.wrap(ranges), program.set(step));
        for (int i = 0; i < ranges.length; i += 2) {
          boundaries.add(ranges[i]);
          boundaries.add(ranges[i + 1] + 1);
        }
      }
    }
    int[] bounds = boundaries.stream().mapToInt(Integer::intValue).toArray();
    int[] rangeClasses = new int[bounds.length];
    Map<BitSet, Integer> classIds = new HashMap<>();
    for (int i = 0; i < bounds.length; i++) {
      BitSet members = new BitSet();
      int setIndex = 0;
      for (CharacterClass set : sets.values()) {
        members.set(setIndex++, set.contains(bounds[i]));
      }
      rangeClasses[i] = classIds.computeIfAbsent(members, unused -> classIds.size());
    }
    return classIds.size() > MAX_CLASSES
        ? null
        : new Automaton(program, bounds, rangeClasses, classIds.size());
  }

  private int classOf(int character) {
    int found = Arrays.binarySearch(bounds, character);
    return rangeClasses[found >= 0 ? found : -found - 2];
  }

  /** Whether the pattern matches in the text, or null if the state limit is reached. */
  @Nullable Boolean matches(byte[] text, int from, int to) {
    int state = START;
    if (states.isEmpty()) {
      BitSet first = new BitSet();
      first.set(0);
      state = findOrAddState(first, true);
      if (state == FULL) {
        return null;
      }
      if (state == MATCHED) {
        return true;
      }
    }
    int pos = from;
    while (pos < to) {
      int equivalenceClass;
      if (text[pos] >= 0) {
        equivalenceClass = asciiClasses[text[pos++]];
      } else {
        int character = Utf8.codePoint(text, pos, to);
        equivalenceClass = classOf(character);
        pos += Utf8.width(character);
      }
      int next = table[state * classCount + equivalenceClass];
      if (next == 0) {
        next = computeTransition(state, equivalenceClass);
        if (next == FULL) {
          return null;
        }
        table[state * classCount + equivalenceClass] = next;
      }
      if (next == MATCHED) {
        return true;
      }
      state = next;
    }
    return states.get(state - START).atEnd();
  }

  private int computeTransition(int state, int equivalenceClass) {
    BitSet steps = states.get(state - START).steps();
    BitSet next = new BitSet();
    for (int step = steps.nextSetBit(0); step >= 0; step = steps.nextSetBit(step + 1)) {
      if (program.set(step).contains(representatives[equivalenceClass])) {
        next.set(program.next(step));
      }
    }
    if (!program.isAnchored()) {
      next.set(0);
    }
    return findOrAddState(next, false);
  }

  /** Returns the state for these instructions, creating it if necessary. */
  private int findOrAddState(BitSet reached, boolean atStart) {
    BitSet steps = new BitSet();
    if (computeClosure(reached, atStart, false, steps)) {
      return MATCHED;
    }
    State state = new State(steps, computeClosure(reached, atStart, true, new BitSet()));
    Integer existing = stateIds.get(state);
    if (existing != null) {
      return existing;
    }
    int stateId = states.size() + START;
    long bytes = STATE_BYTES + steps.size() / Byte.SIZE + 2L * Integer.BYTES * classCount;
    if ((long) stateId * program.length() > MAX_BITS || !QueryMemory.tryReserveCache(bytes)) {
      return FULL;
    }
    if ((stateId + 1) * classCount > table.length) {
      if (table.length >= MAX_ENTRIES) {
        return FULL;
      }
      table = Arrays.copyOf(table, table.length * 2);
    }
    states.add(state);
    stateIds.put(state, stateId);
    return stateId;
  }

  /** Computes the epsilon closure. Returns true if it reaches a match. */
  private boolean computeClosure(BitSet reached, boolean atStart, boolean atEnd, BitSet consuming) {
    BitSet seen = (BitSet) reached.clone();
    int[] pending = new int[program.length()];
    int size = 0;
    for (int step = reached.nextSetBit(0); step >= 0; step = reached.nextSetBit(step + 1)) {
      pending[size++] = step;
    }
    boolean matched = false;
    while (size > 0) {
      int step = pending[--size];
      switch (program.kind(step)) {
        case Program.CONSUME -> {
          consuming.set(step);
          continue;
        }
        case Program.MATCH -> {
          matched = true;
          continue;
        }
        case Program.ASSERT -> {
          if (!(program.assertion(step) == Assertion.TEXT_START ? atStart : atEnd)) {
            continue;
          }
        }
        case Program.BRANCH -> {
          if (!seen.get(program.operand(step))) {
            seen.set(program.operand(step));
            pending[size++] = program.operand(step);
          }
        }
        default -> {}
      }
      if (!seen.get(program.next(step))) {
        seen.set(program.next(step));
        pending[size++] = program.next(step);
      }
    }
    return matched;
  }
}
