package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.regexp.Matches;
import io.rutile.coprocessor.regexp.Regexp;
import io.rutile.coprocessor.regexp.RegexpException;
import io.rutile.coprocessor.type.Utf8;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** REGEXP and the REGEXP_* functions. The optional last argument is the match type. */
public final class RegexpFunctions {
  private static final int REGEXP_ERROR = 1139;

  /** The groups that a replacement can reference: the whole match and nine captures. */
  private static final int GROUPS = 10;

  /** The memory of a pattern's syntax tree per character. */
  private static final int PARSED_CHARACTER_BYTES = 128;

  private RegexpFunctions() {}

  public static void define(FunctionTable table) {
    List<EvalType> like = List.of(BYTES, BYTES, BYTES);
    table.define(ScalarFuncSig.RegexpSig, signature(INT, 2, like, 0, RegexpFunctions::isIn));
    table.define(ScalarFuncSig.RegexpUTF8Sig, signature(INT, 2, like, 0, RegexpFunctions::isIn));
    table.define(ScalarFuncSig.RegexpLikeSig, signature(INT, 2, like, 0, RegexpFunctions::isIn));
    table.define(
        ScalarFuncSig.RegexpSubstrSig,
        signature(BYTES, 2, List.of(BYTES, BYTES, INT, INT, BYTES), 2, RegexpFunctions::part));
    table.define(
        ScalarFuncSig.RegexpInStrSig,
        signature(
            INT, 2, List.of(BYTES, BYTES, INT, INT, INT, BYTES), 2, RegexpFunctions::position));
    table.define(
        ScalarFuncSig.RegexpReplaceSig,
        signature(
            BYTES,
            3,
            List.of(BYTES, BYTES, BYTES, INT, INT, BYTES),
            GROUPS * 2,
            RegexpFunctions::replace));
  }

  /** Appends the result for a row whose text and pattern are not NULL. */
  @FunctionalInterface
  private interface Search {
    void evaluate(Regexp regexp, Column[] arguments, int row, Column result);
  }

  /**
   * @param positions the number of capture offsets that the function needs per match
   */
  private static Signature signature(
      EvalType result, int minimum, List<EvalType> arguments, int positions, Search search) {
    return Signature.unchecked(
        result,
        minimum,
        site -> {
          int given = site.arguments().size();
          if (given > arguments.size()) {
            throw new PlanException(
                "Expect at most " + arguments.size() + " arguments, received " + given);
          }
          for (int i = 0; i < given; i++) {
            Signature.checkType(arguments.get(i), site.arguments().get(i));
          }
          return prepare(new Patterns(site, arguments.size() - 1, positions), search);
        });
  }

  private static Function prepare(Patterns patterns, Search search) {
    return (context, arguments, rows, result) -> {
      for (int row = 0; row < rows; row++) {
        Column text = arguments[0];
        if (text.isNull(row)) {
          result.appendNull();
          continue;
        }
        Utf8.require(text.bytes(), text.startAt(row), text.endAt(row));
        Regexp regexp = patterns.at(arguments, row);
        if (regexp == null) {
          result.appendNull();
        } else {
          search.evaluate(regexp, arguments, row, result);
        }
      }
    };
  }

  /** Caches a call's compiled pattern: the constant one, or else the most recent. */
  private static final class Patterns {
    private final boolean caseInsensitiveCollation;
    private final int matchType;
    private final int positions;
    private final @Nullable Regexp constant;
    private @Nullable Regexp last;
    private String lastPattern = "";
    private long reservedBytes;

    Patterns(CallSite site, int matchType, int positions) {
      this.caseInsensitiveCollation = Collation.of(site.type().collate()).isCaseInsensitive();
      this.matchType = matchType;
      this.positions = positions;
      Column pattern = site.constants().get(1);
      boolean hasType = site.arguments().size() > matchType;
      Column type = hasType ? site.constants().get(matchType) : null;
      boolean isConstant =
          pattern != null && !pattern.isNull(0) && (!hasType || type != null && !type.isNull(0));
      try {
        constant = pattern != null && isConstant ? compile(pattern, type, 0) : null;
      } catch (EvalException e) {
        throw new PlanException(String.valueOf(e.getMessage()));
      }
    }

    /** Returns null if the pattern or the match type is NULL. */
    @Nullable Regexp at(Column[] arguments, int row) {
      if (constant != null) {
        return constant;
      }
      Column type = arguments.length > matchType ? arguments[matchType] : null;
      return arguments[1].isNull(row) || type != null && type.isNull(row)
          ? null
          : compile(arguments[1], type, row);
    }

    private Regexp compile(Column pattern, @Nullable Column type, int row) {
      if (pattern.startAt(row) == pattern.endAt(row)) {
        throw error("Empty pattern is invalid in regexp");
      }
      String flags = flags(type == null ? "" : text(type, row));
      String whole = (flags.isEmpty() ? "" : "(?" + flags + ")") + text(pattern, row);
      Regexp compiled = last;
      if (compiled == null || !whole.equals(lastPattern)) {
        QueryMemory.reserveScratch((long) PARSED_CHARACTER_BYTES * whole.length());
        try {
          compiled = Regexp.compile(whole, positions);
        } catch (RegexpException e) {
          throw error("Invalid regexp pattern: " + e.getMessage());
        }
        long more = compiled.sizeBytes() - reservedBytes;
        if (more > 0) {
          QueryMemory.current().fixed().reserve(more);
          reservedBytes += more;
        }
        last = compiled;
        lastPattern = whole;
      }
      return compiled;
    }

    private static String text(Column column, int row) {
      Utf8.require(column.bytes(), column.startAt(row), column.endAt(row));
      return new String(
          column.bytes(), column.startAt(row), column.endAt(row) - column.startAt(row), UTF_8);
    }

    private String flags(String type) {
      boolean ignoresCase = caseInsensitiveCollation;
      for (int letter : type.codePoints().toArray()) {
        if ("icms".indexOf(letter) < 0) {
          throw error("Invalid match type: " + Character.toString(letter) + " in regexp");
        }
        ignoresCase = letter == 'i' || letter != 'c' && ignoresCase;
      }
      return (ignoresCase ? "i" : "")
          + (type.indexOf('m') >= 0 ? "m" : "")
          + (type.indexOf('s') >= 0 ? "s" : "");
    }
  }

  private static EvalException error(String message) {
    return new EvalException(REGEXP_ERROR, message);
  }

  private static void isIn(Regexp regexp, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    result.appendBoolean(regexp.isIn(text.bytes(), text.startAt(row), text.endAt(row)));
  }

  /**
   * Returns the byte offset at which the search starts, given by the optional position argument at
   * index {@code number}.
   */
  private static int start(Column[] arguments, int number, int row) {
    Column text = arguments[0];
    int from = text.startAt(row);
    int to = text.endAt(row);
    long position = arguments.length > number ? arguments[number].longAt(row) : 1;
    int start = position < 1 ? to : Utf8.offset(text.bytes(), from, to, position - 1);
    if (position != 1 && start == to) {
      int count = Utf8.count(text.bytes(), from, to);
      throw error("Invalid pos: " + position + " in regexp, count: " + count);
    }
    return start;
  }

  private static boolean isNull(Column[] arguments, int number, int row) {
    return arguments.length > number && arguments[number].isNull(row);
  }

  private static void part(Regexp regexp, Column[] arguments, int row, Column result) {
    if (isNull(arguments, 2, row)) {
      result.appendNull();
      return;
    }
    Column text = arguments[0];
    int start = start(arguments, 2, row);
    if (isNull(arguments, 3, row)) {
      result.appendNull();
      return;
    }
    long occurrence = arguments.length > 3 ? Math.max(1, arguments[3].longAt(row)) : 1;
    int[] found = new int[2];
    if (new Matches(regexp, text.bytes(), start, text.endAt(row), found).next(occurrence)) {
      result.appendBytes(text.bytes(), found[0], found[1]);
    } else {
      result.appendNull();
    }
  }

  private static void position(Regexp regexp, Column[] arguments, int row, Column result) {
    if (isNull(arguments, 2, row)) {
      result.appendNull();
      return;
    }
    Column text = arguments[0];
    int start = start(arguments, 2, row);
    if (isNull(arguments, 3, row) || isNull(arguments, 4, row)) {
      result.appendNull();
      return;
    }
    long occurrence = arguments.length > 3 ? Math.max(1, arguments[3].longAt(row)) : 1;
    long end = arguments.length > 4 ? arguments[4].longAt(row) : 0;
    if (end != 0 && end != 1) {
      throw error("Invalid regexp return option: " + end);
    }
    int[] found = new int[2];
    boolean matched =
        new Matches(regexp, text.bytes(), start, text.endAt(row), found).next(occurrence);
    result.appendLong(
        matched ? Utf8.count(text.bytes(), text.startAt(row), found[(int) end]) + 1L : 0);
  }

  private static void replace(Regexp regexp, Column[] arguments, int row, Column result) {
    if (isNull(arguments, 2, row) || isNull(arguments, 3, row)) {
      result.appendNull();
      return;
    }
    Column text = arguments[0];
    int start = start(arguments, 3, row);
    if (isNull(arguments, 4, row)) {
      result.appendNull();
      return;
    }
    long occurrence = arguments.length > 4 ? arguments[4].longAt(row) : 0;
    int[] found = new int[GROUPS * 2];
    Matches matches = new Matches(regexp, text.bytes(), start, text.endAt(row), found);
    ByteWriter all = QueryMemory.scratchBuffer();
    int written = text.startAt(row);
    boolean matched = matches.next(occurrence == 0 ? 1 : Math.max(1, occurrence));
    while (matched) {
      all.write(text.bytes(), written, found[0] - written);
      replacement(arguments[2], row, text.bytes(), found, all);
      Texts.checkLength(all.size());
      written = found[1];
      matched = occurrence == 0 && matches.next();
    }
    all.write(text.bytes(), written, text.endAt(row) - written);
    result.appendBytes(all.array(), 0, all.size());
  }

  /**
   * A backslash followed by a digit references a group. Any other escaped character is a literal.
   */
  private static void replacement(
      Column pattern, int row, byte[] text, int[] found, ByteWriter all) {
    byte[] bytes = pattern.bytes();
    int end = pattern.endAt(row);
    for (int i = pattern.startAt(row); i < end; i++) {
      if (bytes[i] != '\\') {
        all.writeByte(bytes[i]);
        continue;
      }
      if (++i == end) {
        return;
      }
      int group = bytes[i] - '0';
      if (group < 0 || group >= GROUPS) {
        all.writeByte(bytes[i]);
      } else if (found[group * 2] < 0) {
        throw error("Substitution number is out of range: " + group);
      } else {
        all.write(text, found[group * 2], found[group * 2 + 1] - found[group * 2]);
      }
    }
  }
}
