package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.REAL;
import static io.rutile.coprocessor.function.Texts.ofTwoTexts;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.type.Utf8;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Functions that search strings and lists. Positions start at 1, and 0 means not found. */
public final class SearchFunctions {
  private SearchFunctions() {}

  public static void define(FunctionTable table) {
    table.define(
        ScalarFuncSig.Locate2Args,
        ofTwoTexts(
            INT,
            (needle, needleFrom, needleTo, text, from, to, result) ->
                position(text, from, to, needle, needleFrom, needleTo, result)));
    table.define(ScalarFuncSig.Instr, ofTwoTexts(INT, SearchFunctions::position));
    table.define(ScalarFuncSig.InstrUTF8, ofTwoTexts(INT, SearchFunctions::positionIgnoringCase));
    table.define(
        ScalarFuncSig.Locate3Args,
        Signature.strict(INT, List.of(BYTES, BYTES, INT), SearchFunctions::locateFrom));
    table.define(
        ScalarFuncSig.Locate2ArgsUTF8,
        Signature.of(INT, List.of(BYTES, BYTES), SearchFunctions::locateUtf8));
    table.define(
        ScalarFuncSig.Locate3ArgsUTF8,
        Signature.of(INT, List.of(BYTES, BYTES, INT), SearchFunctions::locateUtf8));
    table.define(
        ScalarFuncSig.Strcmp, Signature.of(INT, List.of(BYTES, BYTES), SearchFunctions::strcmp));
    table.define(
        ScalarFuncSig.FindInSet,
        Signature.of(INT, List.of(BYTES, BYTES), SearchFunctions::findInSet));
    table.define(ScalarFuncSig.FieldInt, field(INT, site -> SearchFunctions::longEquals));
    table.define(ScalarFuncSig.FieldReal, field(REAL, site -> SearchFunctions::doubleEquals));
    table.define(ScalarFuncSig.FieldString, field(BYTES, SearchFunctions::textEquality));
    table.define(
        ScalarFuncSig.Replace,
        Signature.strict(BYTES, List.of(BYTES, BYTES, BYTES), SearchFunctions::replace));
    table.define(
        ScalarFuncSig.SubstringIndex,
        Signature.strict(BYTES, List.of(BYTES, BYTES, INT), SearchFunctions::substringIndex));
  }

  private static void position(
      byte[] text, int from, int to, byte[] needle, int needleFrom, int needleTo, Column result) {
    int found = Search.indexOf(text, from, to, needle, needleFrom, needleTo);
    result.appendLong(found == Search.NONE ? 0 : found - from + 1);
  }

  private static void locateFrom(EvalContext context, Column[] arguments, int row, Column result) {
    Column needle = arguments[0];
    Column text = arguments[1];
    long position = arguments[2].longAt(row);
    int start = text.startAt(row);
    int end = text.endAt(row);
    if (position < 1 || position > end - start + 1) {
      result.appendLong(0);
      return;
    }
    int found =
        Search.indexOf(
            text.bytes(),
            start + (int) position - 1,
            end,
            needle.bytes(),
            needle.startAt(row),
            needle.endAt(row));
    result.appendLong(found == Search.NONE ? 0 : found - start + 1);
  }

  private static Function locateUtf8(CallSite site) {
    boolean ignoreCase = Collation.of(site.type().collate()).isCaseInsensitive();
    return Signature.strict((context, arguments, row, result) -> {
      Column text = arguments[1];
      long position = arguments.length > 2 ? arguments[2].longAt(row) : 1;
      if (position < 1) {
        result.appendLong(0);
        return;
      }
      Column needle = arguments[0];
      Utf8.requireValid(needle.bytes(), needle.startAt(row), needle.endAt(row));
      int length = Utf8.count(text.bytes(), text.startAt(row), text.endAt(row));
      if (position > length + 1L) {
        result.appendLong(0);
        return;
      }
      int start = Utf8.offset(text.bytes(), text.startAt(row), text.endAt(row), position - 1);
      long found =
          characterPosition(
              text.bytes(),
              start,
              text.endAt(row),
              needle.bytes(),
              needle.startAt(row),
              needle.endAt(row),
              ignoreCase);
      result.appendLong(found == 0 ? 0 : position - 1 + found);
    });
  }

  private static void positionIgnoringCase(
      byte[] text, int from, int to, byte[] needle, int needleFrom, int needleTo, Column result) {
    result.appendLong(characterPosition(text, from, to, needle, needleFrom, needleTo, true));
  }

  /** Returns the position in characters, counted in the lower-cased text if {@code ignoreCase}. */
  private static long characterPosition(
      byte[] text,
      int from,
      int to,
      byte[] needle,
      int needleFrom,
      int needleTo,
      boolean ignoreCase) {
    byte[] haystack = text;
    int start = from;
    int end = to;
    byte[] pattern = needle;
    int patternStart = needleFrom;
    int patternEnd = needleTo;
    if (ignoreCase) {
      haystack = lower(text, from, to);
      start = 0;
      end = haystack.length;
      pattern = lower(needle, needleFrom, needleTo);
      patternStart = 0;
      patternEnd = pattern.length;
    }
    int found = Search.indexOf(haystack, start, end, pattern, patternStart, patternEnd);
    return found == Search.NONE ? 0 : Utf8.count(haystack, start, found) + 1L;
  }

  /** Converts text to lower case. Invalid UTF-8 becomes replacement characters. */
  private static byte[] lower(byte[] text, int from, int to) {
    byte[] lower = Arrays.copyOfRange(text, from, to);
    for (int i = 0; i < lower.length; i++) {
      if (lower[i] < 0) {
        return new String(text, from, to - from, UTF_8).toLowerCase(Locale.ROOT).getBytes(UTF_8);
      }
      if (lower[i] >= 'A' && lower[i] <= 'Z') {
        lower[i] = (byte) (lower[i] + 'a' - 'A');
      }
    }
    return lower;
  }

  private static Function strcmp(CallSite site) {
    Collation collation = Collation.of(site.type().collate());
    return Signature.strict(
        Texts.rowFunction((left, leftFrom, leftTo, right, rightFrom, rightTo, result) ->
            result.appendLong(
                Integer.signum(
                    collation.compare(left, leftFrom, leftTo, right, rightFrom, rightTo)))));
  }

  private static Function findInSet(CallSite site) {
    Collation collation = Collation.of(site.type().collate());
    return Signature.strict(
        Texts.rowFunction((text, from, to, list, listFrom, listTo, result) ->
            result.appendLong(findInSet(collation, text, from, to, list, listFrom, listTo))));
  }

  private static long findInSet(
      Collation collation, byte[] text, int from, int to, byte[] list, int listFrom, int listTo) {
    if (listFrom == listTo) {
      return 0;
    }
    int start = listFrom;
    for (long number = 1; ; number++) {
      int end = start;
      while (end < listTo && list[end] != ',') {
        end++;
      }
      if (collation.compare(list, start, end, text, from, to) == 0) {
        return number;
      }
      if (end == listTo) {
        return 0;
      }
      start = end + 1;
    }
  }

  /** Tests two non-NULL values for equality. */
  @FunctionalInterface
  private interface Equality {
    boolean test(Column left, Column right, int row);
  }

  private static boolean longEquals(Column left, Column right, int row) {
    return left.longAt(row) == right.longAt(row);
  }

  private static boolean doubleEquals(Column left, Column right, int row) {
    return left.doubleAt(row) == right.doubleAt(row);
  }

  private static Equality textEquality(CallSite site) {
    Collation collation = Collation.of(site.type().collate());
    return (left, right, row) ->
        collation.compare(
                left.bytes(),
                left.startAt(row),
                left.endAt(row),
                right.bytes(),
                right.startAt(row),
                right.endAt(row))
            == 0;
  }

  private static Signature field(
      EvalType type, java.util.function.Function<CallSite, Equality> equality) {
    return Signature.variadic(
        INT,
        type,
        1,
        site -> {
          Equality equal = equality.apply(site);
          return (context, arguments, rows, result) -> {
            for (int row = 0; row < rows; row++) {
              result.appendLong(field(equal, arguments, row));
            }
          };
        });
  }

  private static long field(Equality equal, Column[] arguments, int row) {
    if (arguments[0].isNull(row)) {
      return 0;
    }
    for (int i = 1; i < arguments.length; i++) {
      if (!arguments[i].isNull(row) && equal.test(arguments[0], arguments[i], row)) {
        return i;
      }
    }
    return 0;
  }

  private static void replace(EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    Column needle = arguments[1];
    Column replacement = arguments[2];
    int end = text.endAt(row);
    int length = needle.endAt(row) - needle.startAt(row);
    int pos = text.startAt(row);
    int found = length == 0 ? Search.NONE : find(text, pos, needle, row);
    if (found == Search.NONE) {
      result.appendFrom(text, row);
      return;
    }
    ByteWriter out = QueryMemory.scratchBuffer();
    while (found != Search.NONE) {
      out.write(text.bytes(), pos, found - pos);
      out.write(
          replacement.bytes(),
          replacement.startAt(row),
          replacement.endAt(row) - replacement.startAt(row));
      Texts.checkLength(out.size());
      pos = found + length;
      found = find(text, pos, needle, row);
    }
    out.write(text.bytes(), pos, end - pos);
    result.appendBytes(out.array(), 0, out.size());
  }

  private static int find(Column text, int from, Column needle, int row) {
    return Search.indexOf(
        text.bytes(),
        from,
        text.endAt(row),
        needle.bytes(),
        needle.startAt(row),
        needle.endAt(row));
  }

  /** The text before the nth separator, or after the nth from the end if n is negative. */
  private static void substringIndex(
      EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    Column separator = arguments[1];
    long count = arguments[2].longAt(row);
    int from = text.startAt(row);
    int to = text.endAt(row);
    int length = separator.endAt(row) - separator.startAt(row);
    if (count == 0 || length == 0) {
      result.appendBytes(text.bytes(), from, from);
      return;
    }
    if (count == Long.MIN_VALUE && length <= to - from) {
      // In TiKV, the count's absolute value overflows and the search ends at once.
      result.appendBytes(text.bytes(), from + length, to);
      return;
    }
    int start = from;
    int end = to;
    for (long remaining = count; remaining != 0; remaining -= Long.signum(count)) {
      int found =
          count > 0
              ? find(text, start, separator, row)
              : Search.lastIndexOf(
                  text.bytes(),
                  from,
                  end,
                  separator.bytes(),
                  separator.startAt(row),
                  separator.endAt(row));
      if (found == Search.NONE) {
        result.appendBytes(text.bytes(), from, to);
        return;
      }
      start = found + length;
      end = found;
    }
    if (count > 0) {
      result.appendBytes(text.bytes(), from, end);
    } else {
      result.appendBytes(text.bytes(), start, to);
    }
  }
}
