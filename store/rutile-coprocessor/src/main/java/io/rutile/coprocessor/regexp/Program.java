package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.regexp.Node.Alternation;
import io.rutile.coprocessor.regexp.Node.Assert;
import io.rutile.coprocessor.regexp.Node.Assertion;
import io.rutile.coprocessor.regexp.Node.CharClass;
import io.rutile.coprocessor.regexp.Node.Flags;
import io.rutile.coprocessor.regexp.Node.Group;
import io.rutile.coprocessor.regexp.Node.Repeat;
import io.rutile.coprocessor.regexp.Node.Sequence;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * A pattern compiled to NFA instructions, called steps. A step consumes a character, branches,
 * saves a position, checks an assertion or ends the match. The first target of a branch has
 * priority. Immutable once built.
 */
final class Program {
  static final byte CONSUME = 0;
  static final byte BRANCH = 1;
  static final byte SAVE = 2;
  static final byte ASSERT = 3;
  static final byte MATCH = 4;

  private static final Assertion[] ASSERTIONS = Assertion.values();

  /**
   * TiKV's size limit for a compiled pattern. It is compared with an estimate of the size that the
   * pattern would have in TiKV.
   */
  private static final int MAX_MEMORY = 10 << 20;

  private static final int STEP_MEMORY = 32;

  private byte[] kinds = new byte[16];

  /** The successor of each step. */
  private int[] successors = new int[16];

  /** The operand: a branch's second target, a capture slot, or an assertion's ordinal. */
  private int[] operands = new int[16];

  private CharacterClass[] sets = new CharacterClass[16];
  private int length;
  private long estimatedBytes;
  private boolean anchored;
  private CharacterClass firstCharacters = CharacterClass.ALL;

  private final long classBytes;

  private Program(long classBytes) {
    this.classBytes = classBytes;
  }

  static Program of(String pattern) throws RegexpException {
    Parser parser = new Parser(pattern);
    Node root = parser.parse();
    Program program = new Program(parser.classBytes());
    program.addGroup(0, root);
    program.emit(MATCH, 0);
    program.firstCharacters = program.reachableCharacters(true);
    program.anchored = program.reachableCharacters(false).ranges().length == 0;
    return program;
  }

  /** Whether a match can start only at the start of the text. */
  boolean isAnchored() {
    return anchored;
  }

  /** The characters that can start a match; all of them if a match may be empty. */
  CharacterClass firstCharacters() {
    return firstCharacters;
  }

  /**
   * The characters that the first step's epsilon closure can consume; all characters if the closure
   * reaches a match.
   */
  private CharacterClass reachableCharacters(boolean atTextStart) {
    BitSet seen = new BitSet();
    ArrayDeque<Integer> pending = new ArrayDeque<>(List.of(0));
    CharacterClass characters = CharacterClass.NONE;
    while (!pending.isEmpty()) {
      int step = pending.pop();
      if (seen.get(step)) {
        continue;
      }
      seen.set(step);
      switch (kinds[step]) {
        case CONSUME -> characters = characters.union(sets[step]);
        case MATCH -> characters = CharacterClass.ALL;
        default -> {
          if (kinds[step] == ASSERT && assertion(step) == Assertion.TEXT_START && !atTextStart) {
            continue;
          }
          if (kinds[step] == BRANCH) {
            pending.push(operands[step]);
          }
          pending.push(successors[step]);
        }
      }
    }
    return characters;
  }

  /** The memory of its character classes, including {@link #firstCharacters}. */
  long classBytes() {
    return classBytes + (long) Integer.BYTES * firstCharacters.ranges().length;
  }

  int length() {
    return length;
  }

  byte kind(int step) {
    return kinds[step];
  }

  int next(int step) {
    return successors[step];
  }

  int operand(int step) {
    return operands[step];
  }

  Assertion assertion(int step) {
    return ASSERTIONS[operands[step]];
  }

  CharacterClass set(int step) {
    return sets[step];
  }

  private int emit(byte kind, int operand) throws RegexpException {
    estimatedBytes += STEP_MEMORY;
    if (estimatedBytes > MAX_MEMORY) {
      throw new RegexpException("CompiledTooBig(" + MAX_MEMORY + ")");
    }
    if (length == kinds.length) {
      kinds = Arrays.copyOf(kinds, length * 2);
      successors = Arrays.copyOf(successors, length * 2);
      operands = Arrays.copyOf(operands, length * 2);
      sets = Arrays.copyOf(sets, length * 2);
    }
    kinds[length] = kind;
    operands[length] = operand;
    successors[length] = length + 1;
    sets[length] = CharacterClass.NONE;
    return length++;
  }

  private void add(Node node) throws RegexpException {
    switch (node) {
      case CharClass(CharacterClass characters) -> {
        int ranges = characters.isAscii() ? 0 : characters.ranges().length / 2;
        estimatedBytes += (long) ranges * STEP_MEMORY;
        int step = emit(CONSUME, 0);
        sets[step] = characters;
      }
      case Assert(Assertion assertion) -> emit(ASSERT, assertion.ordinal());
      case Sequence(List<Node> parts) -> {
        for (Node part : parts) {
          add(part);
        }
      }
      case Alternation(List<Node> branches) -> addAlternation(branches);
      case Repeat repeat -> addRepeat(repeat);
      case Group(int number, Node part) -> {
        if (number == 0) {
          add(part);
        } else {
          addGroup(number, part);
        }
      }
      case Flags flags -> {}
    }
  }

  private void addGroup(int number, Node part) throws RegexpException {
    emit(SAVE, number * 2);
    add(part);
    emit(SAVE, number * 2 + 1);
  }

  private void addAlternation(List<Node> branches) throws RegexpException {
    int[] ends = new int[branches.size()];
    for (int i = 0; i < ends.length - 1; i++) {
      int branch = emit(BRANCH, 0);
      add(branches.get(i));
      ends[i] = emit(BRANCH, 0);
      operands[branch] = length;
    }
    add(branches.getLast());
    for (int i = 0; i < ends.length - 1; i++) {
      // An unconditional jump.
      successors[ends[i]] = length;
      operands[ends[i]] = length;
    }
  }

  private void addRepeat(Repeat repeat) throws RegexpException {
    if (isEmpty(repeat.child())) {
      return;
    }
    for (int i = 1; i < repeat.min(); i++) {
      add(repeat.child());
    }
    if (repeat.max() < 0) {
      // Compile x* as (x+)?, which keeps the priorities right when x can match the empty string.
      int skip = repeat.min() == 0 ? emit(BRANCH, 0) : -1;
      int start = length;
      add(repeat.child());
      setBranchTargets(emit(BRANCH, 0), start, length, repeat.greedy());
      if (skip >= 0) {
        setBranchTargets(skip, start, length, repeat.greedy());
      }
      return;
    }
    if (repeat.min() > 0) {
      add(repeat.child());
    }
    int optional = repeat.max() - repeat.min();
    int[] skips = new int[Math.min(optional, MAX_MEMORY / STEP_MEMORY)];
    for (int i = 0; i < optional; i++) {
      skips[i] = emit(BRANCH, 0);
      add(repeat.child());
    }
    for (int skip : skips) {
      setBranchTargets(skip, skip + 1, length, repeat.greedy());
    }
  }

  /** Whether the node compiles to no steps, however often it is repeated. */
  private static boolean isEmpty(Node node) {
    return switch (node) {
      case Sequence(List<Node> parts) -> parts.stream().allMatch(Program::isEmpty);
      case Repeat repeat -> repeat.max() == 0 || isEmpty(repeat.child());
      case Group(int number, Node part) -> number == 0 && isEmpty(part);
      case Flags flags -> true;
      case CharClass charClass -> false;
      case Assert assertion -> false;
      case Alternation choice -> false;
    };
  }

  private void setBranchTargets(int step, int loopStart, int end, boolean greedy) {
    successors[step] = greedy ? loopStart : end;
    operands[step] = greedy ? end : loopStart;
  }
}
