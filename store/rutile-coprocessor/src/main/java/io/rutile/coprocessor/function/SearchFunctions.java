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
            (part, partFrom, partTo, text, from, to, result) ->
                position(text, from, to, part, partFrom, partTo, result)));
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
    table.define(ScalarFuncSig.FieldInt, field(INT, site -> SearchFunctions::sameLong));
    table.define(ScalarFuncSig.FieldReal, field(REAL, site -> SearchFunctions::sameDouble));
    table.define(ScalarFuncSig.FieldString, field(BYTES, SearchFunctions::sameText));
    table.define(
        ScalarFuncSig.Replace,
        Signature.strict(BYTES, List.of(BYTES, BYTES, BYTES), SearchFunctions::replace));
    table.define(
        ScalarFuncSig.SubstringIndex,
        Signature.strict(BYTES, List.of(BYTES, BYTES, INT), SearchFunctions::substringIndex));
  }

  private static void position(
      byte[] text, int from, int to, byte[] part, int partFrom, int partTo, Column result) {
    int found = Search.first(text, from, to, part, partFrom, partTo);
    result.appendLong(found == Search.NONE ? 0 : found - from + 1);
  }

  private static void locateFrom(EvalContext context, Column[] arguments, int row, Column result) {
    Column part = arguments[0];
    Column text = arguments[1];
    long position = arguments[2].longAt(row);
    int start = text.startAt(row);
    int end = text.endAt(row);
    if (position < 1 || position > end - start + 1) {
      result.appendLong(0);
      return;
    }
    int found =
        Search.first(
            text.bytes(),
            start + (int) position - 1,
            end,
            part.bytes(),
            part.startAt(row),
            part.endAt(row));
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
      Column part = arguments[0];
      Utf8.require(part.bytes(), part.startAt(row), part.endAt(row));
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
              part.bytes(),
              part.startAt(row),
              part.endAt(row),
              ignoreCase);
      result.appendLong(found == 0 ? 0 : position - 1 + found);
    });
  }

  private static void positionIgnoringCase(
      byte[] text, int from, int to, byte[] part, int partFrom, int partTo, Column result) {
    result.appendLong(characterPosition(text, from, to, part, partFrom, partTo, true));
  }

  /** Returns the position in characters, counted in the lower-cased text if {@code ignoreCase}. */
  private static long characterPosition(
      byte[] text, int from, int to, byte[] part, int partFrom, int partTo, boolean ignoreCase) {
    byte[] searched = text;
    int start = from;
    int end = to;
    byte[] wanted = part;
    int wantedStart = partFrom;
    int wantedEnd = partTo;
    if (ignoreCase) {
      searched = lower(text, from, to);
      start = 0;
      end = searched.length;
      wanted = lower(part, partFrom, partTo);
      wantedStart = 0;
      wantedEnd = wanted.length;
    }
    int found = Search.first(searched, start, end, wanted, wantedStart, wantedEnd);
    return found == Search.NONE ? 0 : Utf8.count(searched, start, found) + 1L;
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
        Texts.row((left, leftFrom, leftTo, right, rightFrom, rightTo, result) ->
            result.appendLong(
                Integer.signum(
                    collation.compare(left, leftFrom, leftTo, right, rightFrom, rightTo)))));
  }

  private static Function findInSet(CallSite site) {
    Collation collation = Collation.of(site.type().collate());
    return Signature.strict(
        Texts.row((text, from, to, list, listFrom, listTo, result) ->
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
  private interface Same {
    boolean test(Column left, Column right, int row);
  }

  private static boolean sameLong(Column left, Column right, int row) {
    return left.longAt(row) == right.longAt(row);
  }

  private static boolean sameDouble(Column left, Column right, int row) {
    return left.doubleAt(row) == right.doubleAt(row);
  }

  private static Same sameText(CallSite site) {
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
      EvalType type, java.util.function.Function<CallSite, Same> equality) {
    return Signature.many(
        INT,
        type,
        1,
        site -> {
          Same same = equality.apply(site);
          return (context, arguments, rows, result) -> {
            for (int row = 0; row < rows; row++) {
              result.appendLong(field(same, arguments, row));
            }
          };
        });
  }

  private static long field(Same same, Column[] arguments, int row) {
    if (arguments[0].isNull(row)) {
      return 0;
    }
    for (int i = 1; i < arguments.length; i++) {
      if (!arguments[i].isNull(row) && same.test(arguments[0], arguments[i], row)) {
        return i;
      }
    }
    return 0;
  }

  private static void replace(EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    Column part = arguments[1];
    Column other = arguments[2];
    int end = text.endAt(row);
    int length = part.endAt(row) - part.startAt(row);
    int at = text.startAt(row);
    int found = length == 0 ? Search.NONE : find(text, at, part, row);
    if (found == Search.NONE) {
      result.appendFrom(text, row);
      return;
    }
    ByteWriter all = QueryMemory.scratchBuffer();
    while (found != Search.NONE) {
      all.write(text.bytes(), at, found - at);
      all.write(other.bytes(), other.startAt(row), other.endAt(row) - other.startAt(row));
      Texts.checkLength(all.size());
      at = found + length;
      found = find(text, at, part, row);
    }
    all.write(text.bytes(), at, end - at);
    result.appendBytes(all.array(), 0, all.size());
  }

  private static int find(Column text, int from, Column part, int row) {
    return Search.first(
        text.bytes(), from, text.endAt(row), part.bytes(), part.startAt(row), part.endAt(row));
  }

  /** The text before the nth separator, or after the nth from the end if n is negative. */
  private static void substringIndex(
      EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    Column separator = arguments[1];
    long number = arguments[2].longAt(row);
    int from = text.startAt(row);
    int to = text.endAt(row);
    int length = separator.endAt(row) - separator.startAt(row);
    if (number == 0 || length == 0) {
      result.appendBytes(text.bytes(), from, from);
      return;
    }
    if (number == Long.MIN_VALUE && length <= to - from) {
      // In TiKV, the absolute value overflows and the search ends at once.
      result.appendBytes(text.bytes(), from + length, to);
      return;
    }
    int start = from;
    int end = to;
    for (long left = number; left != 0; left -= Long.signum(number)) {
      int found =
          number > 0
              ? find(text, start, separator, row)
              : Search.last(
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
    if (number > 0) {
      result.appendBytes(text.bytes(), from, end);
    } else {
      result.appendBytes(text.bytes(), start, to);
    }
  }
}
