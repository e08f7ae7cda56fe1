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
    List<EvalType> likeArguments = List.of(BYTES, BYTES, BYTES);
    table.define(
        ScalarFuncSig.RegexpSig, signature(INT, 2, likeArguments, 0, RegexpFunctions::regexpLike));
    table.define(
        ScalarFuncSig.RegexpUTF8Sig,
        signature(INT, 2, likeArguments, 0, RegexpFunctions::regexpLike));
    table.define(
        ScalarFuncSig.RegexpLikeSig,
        signature(INT, 2, likeArguments, 0, RegexpFunctions::regexpLike));
    table.define(
        ScalarFuncSig.RegexpSubstrSig,
        signature(
            BYTES, 2, List.of(BYTES, BYTES, INT, INT, BYTES), 2, RegexpFunctions::regexpSubstr));
    table.define(
        ScalarFuncSig.RegexpInStrSig,
        signature(
            INT, 2, List.of(BYTES, BYTES, INT, INT, INT, BYTES), 2, RegexpFunctions::regexpInstr));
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
   * @param offsetCount the number of capture offsets that the function needs per match
   */
  private static Signature signature(
      EvalType result, int minimum, List<EvalType> arguments, int offsetCount, Search search) {
    return Signature.unchecked(
        result,
        minimum,
        site -> {
          int argumentCount = site.arguments().size();
          if (argumentCount > arguments.size()) {
            throw new PlanException(
                "Expect at most " + arguments.size() + " arguments, received " + argumentCount);
          }
          for (int i = 0; i < argumentCount; i++) {
            Signature.checkType(arguments.get(i), site.arguments().get(i));
          }
          return prepare(new PatternCache(site, arguments.size() - 1, offsetCount), search);
        });
  }

  private static Function prepare(PatternCache patterns, Search search) {
    return (context, arguments, rows, result) -> {
      for (int row = 0; row < rows; row++) {
        Column text = arguments[0];
        if (text.isNull(row)) {
          result.appendNull();
          continue;
        }
        Utf8.requireValid(text.bytes(), text.startAt(row), text.endAt(row));
        Regexp regexp = patterns.get(arguments, row);
        if (regexp == null) {
          result.appendNull();
        } else {
          search.evaluate(regexp, arguments, row, result);
        }
      }
    };
  }

  /** Caches a call's compiled pattern. If the pattern is not constant, the last one is cached. */
  private static final class PatternCache {
    private final boolean caseInsensitiveCollation;
    private final int matchTypeIndex;
    private final int offsetCount;
    private final @Nullable Regexp constant;
    private @Nullable Regexp last;
    private String lastPattern = "";
    private long reservedBytes;

    PatternCache(CallSite site, int matchTypeIndex, int offsetCount) {
      this.caseInsensitiveCollation = Collation.of(site.type().collate()).isCaseInsensitive();
      this.matchTypeIndex = matchTypeIndex;
      this.offsetCount = offsetCount;
      Column pattern = site.constants().get(1);
      boolean hasType = site.arguments().size() > matchTypeIndex;
      Column type = hasType ? site.constants().get(matchTypeIndex) : null;
      boolean isConstant =
          pattern != null && !pattern.isNull(0) && (!hasType || type != null && !type.isNull(0));
      try {
        constant = pattern != null && isConstant ? compile(pattern, type, 0) : null;
      } catch (EvalException e) {
        throw new PlanException(String.valueOf(e.getMessage()));
      }
    }

    /** Returns null if the pattern or the match type is NULL. */
    @Nullable Regexp get(Column[] arguments, int row) {
      if (constant != null) {
        return constant;
      }
      Column type = arguments.length > matchTypeIndex ? arguments[matchTypeIndex] : null;
      return arguments[1].isNull(row) || type != null && type.isNull(row)
          ? null
          : compile(arguments[1], type, row);
    }

    private Regexp compile(Column pattern, @Nullable Column type, int row) {
      if (pattern.startAt(row) == pattern.endAt(row)) {
        throw error("Empty pattern is invalid in regexp");
      }
      String flags = flags(type == null ? "" : text(type, row));
      String fullPattern = (flags.isEmpty() ? "" : "(?" + flags + ")") + text(pattern, row);
      Regexp compiled = last;
      if (compiled == null || !fullPattern.equals(lastPattern)) {
        QueryMemory.reserveScratch((long) PARSED_CHARACTER_BYTES * fullPattern.length());
        try {
          compiled = Regexp.compile(fullPattern, offsetCount);
        } catch (RegexpException e) {
          throw error("Invalid regexp pattern: " + e.getMessage());
        }
        long additionalBytes = compiled.sizeBytes() - reservedBytes;
        if (additionalBytes > 0) {
          QueryMemory.current().fixed().reserve(additionalBytes);
          reservedBytes += additionalBytes;
        }
        last = compiled;
        lastPattern = fullPattern;
      }
      return compiled;
    }

    private static String text(Column column, int row) {
      Utf8.requireValid(column.bytes(), column.startAt(row), column.endAt(row));
      return new String(
          column.bytes(), column.startAt(row), column.endAt(row) - column.startAt(row), UTF_8);
    }

    private String flags(String type) {
      boolean ignoreCase = caseInsensitiveCollation;
      for (int letter : type.codePoints().toArray()) {
        if ("icms".indexOf(letter) < 0) {
          throw error("Invalid match type: " + Character.toString(letter) + " in regexp");
        }
        ignoreCase = letter == 'i' || letter != 'c' && ignoreCase;
      }
      return (ignoreCase ? "i" : "")
          + (type.indexOf('m') >= 0 ? "m" : "")
          + (type.indexOf('s') >= 0 ? "s" : "");
    }
  }

  private static EvalException error(String message) {
    return new EvalException(REGEXP_ERROR, message);
  }

  private static void regexpLike(Regexp regexp, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    result.appendBoolean(regexp.matches(text.bytes(), text.startAt(row), text.endAt(row)));
  }

  /**
   * Returns the byte offset at which the search starts, given by the optional position argument at
   * index {@code argumentIndex}.
   */
  private static int startOffset(Column[] arguments, int argumentIndex, int row) {
    Column text = arguments[0];
    int from = text.startAt(row);
    int to = text.endAt(row);
    long position = arguments.length > argumentIndex ? arguments[argumentIndex].longAt(row) : 1;
    int start = position < 1 ? to : Utf8.offset(text.bytes(), from, to, position - 1);
    if (position != 1 && start == to) {
      int count = Utf8.count(text.bytes(), from, to);
      throw error("Invalid pos: " + position + " in regexp, count: " + count);
    }
    return start;
  }

  private static boolean isNull(Column[] arguments, int argumentIndex, int row) {
    return arguments.length > argumentIndex && arguments[argumentIndex].isNull(row);
  }

  private static void regexpSubstr(Regexp regexp, Column[] arguments, int row, Column result) {
    if (isNull(arguments, 2, row)) {
      result.appendNull();
      return;
    }
    Column text = arguments[0];
    int start = startOffset(arguments, 2, row);
    if (isNull(arguments, 3, row)) {
      result.appendNull();
      return;
    }
    long occurrence = arguments.length > 3 ? Math.max(1, arguments[3].longAt(row)) : 1;
    int[] offsets = new int[2];
    if (new Matches(regexp, text.bytes(), start, text.endAt(row), offsets).next(occurrence)) {
      result.appendBytes(text.bytes(), offsets[0], offsets[1]);
    } else {
      result.appendNull();
    }
  }

  private static void regexpInstr(Regexp regexp, Column[] arguments, int row, Column result) {
    if (isNull(arguments, 2, row)) {
      result.appendNull();
      return;
    }
    Column text = arguments[0];
    int start = startOffset(arguments, 2, row);
    if (isNull(arguments, 3, row) || isNull(arguments, 4, row)) {
      result.appendNull();
      return;
    }
    long occurrence = arguments.length > 3 ? Math.max(1, arguments[3].longAt(row)) : 1;
    long returnOption = arguments.length > 4 ? arguments[4].longAt(row) : 0;
    if (returnOption != 0 && returnOption != 1) {
      throw error("Invalid regexp return option: " + returnOption);
    }
    int[] offsets = new int[2];
    boolean matched =
        new Matches(regexp, text.bytes(), start, text.endAt(row), offsets).next(occurrence);
    result.appendLong(
        matched
            ? Utf8.count(text.bytes(), text.startAt(row), offsets[(int) returnOption]) + 1L
            : 0);
  }

  private static void replace(Regexp regexp, Column[] arguments, int row, Column result) {
    if (isNull(arguments, 2, row) || isNull(arguments, 3, row)) {
      result.appendNull();
      return;
    }
    Column text = arguments[0];
    int start = startOffset(arguments, 3, row);
    if (isNull(arguments, 4, row)) {
      result.appendNull();
      return;
    }
    long occurrence = arguments.length > 4 ? arguments[4].longAt(row) : 0;
    int[] offsets = new int[GROUPS * 2];
    Matches matches = new Matches(regexp, text.bytes(), start, text.endAt(row), offsets);
    ByteWriter out = QueryMemory.scratchBuffer();
    int written = text.startAt(row);
    boolean matched = matches.next(occurrence == 0 ? 1 : Math.max(1, occurrence));
    while (matched) {
      out.write(text.bytes(), written, offsets[0] - written);
      appendReplacement(arguments[2], row, text.bytes(), offsets, out);
      Texts.checkLength(out.size());
      written = offsets[1];
      matched = occurrence == 0 && matches.next();
    }
    out.write(text.bytes(), written, text.endAt(row) - written);
    result.appendBytes(out.array(), 0, out.size());
  }

  /** A backslash followed by a digit references a group. Any other escaped character is literal. */
  private static void appendReplacement(
      Column pattern, int row, byte[] text, int[] offsets, ByteWriter out) {
    byte[] bytes = pattern.bytes();
    int end = pattern.endAt(row);
    for (int i = pattern.startAt(row); i < end; i++) {
      if (bytes[i] != '\\') {
        out.writeByte(bytes[i]);
        continue;
      }
      if (++i == end) {
        return;
      }
      int group = bytes[i] - '0';
      if (group < 0 || group >= GROUPS) {
        out.writeByte(bytes[i]);
      } else if (offsets[group * 2] < 0) {
        throw error("Substitution number is out of range: " + group);
      } else {
        out.write(text, offsets[group * 2], offsets[group * 2 + 1] - offsets[group * 2]);
      }
    }
  }
}
