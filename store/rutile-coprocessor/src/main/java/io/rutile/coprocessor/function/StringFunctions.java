package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.function.Texts.ofText;
import static io.rutile.coprocessor.function.Texts.ofTextAndNumber;

import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Utf8;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;

/**
 * String length, substring and concatenation functions. Those whose names end in UTF8 count
 * characters, and the others count bytes.
 */
public final class StringFunctions {
  private StringFunctions() {}

  public static void define(FunctionTable table) {
    defineLengths(table);
    defineSubstrings(table);
    defineConcatenations(table);
    table.define(
        ScalarFuncSig.Insert,
        Signature.strict(BYTES, List.of(BYTES, INT, INT, BYTES), StringFunctions::insert));
    table.define(
        ScalarFuncSig.InsertUTF8,
        Signature.strict(BYTES, List.of(BYTES, INT, INT, BYTES), StringFunctions::insertUtf8));
    table.define(ScalarFuncSig.Reverse, ofText(BYTES, StringFunctions::reverse));
    table.define(ScalarFuncSig.ReverseUTF8, ofText(BYTES, StringFunctions::reverseUtf8));
    table.define(ScalarFuncSig.Repeat, ofTextAndNumber(BYTES, StringFunctions::repeat));
    table.define(
        ScalarFuncSig.Space, Signature.strict(BYTES, List.of(INT), StringFunctions::space));
  }

  private static void defineLengths(FunctionTable table) {
    table.define(
        ScalarFuncSig.Length,
        ofText(INT, (text, from, to, result) -> result.appendLong(to - from)));
    table.define(
        ScalarFuncSig.CharLength,
        ofText(INT, (text, from, to, result) -> result.appendLong(to - from)));
    table.define(
        ScalarFuncSig.BitLength,
        ofText(INT, (text, from, to, result) -> result.appendLong((to - from) * 8L)));
    table.define(
        ScalarFuncSig.CharLengthUTF8,
        ofText(INT, (text, from, to, result) -> result.appendLong(Utf8.count(text, from, to))));
    table.define(
        ScalarFuncSig.ASCII,
        ofText(
            INT,
            (text, from, to, result) -> result.appendLong(from == to ? 0 : text[from] & 0xFF)));
    table.define(ScalarFuncSig.Ord, Signature.of(INT, List.of(BYTES), StringFunctions::ord));
  }

  /** ORD: the bytes of the first character, as one number. */
  private static Function ord(CallSite site) {
    Collation collation = Collation.of(site.type().collate());
    return (context, arguments, rows, result) -> {
      Column texts = arguments[0];
      for (int row = 0; row < rows; row++) {
        long value = 0;
        if (!texts.isNull(row) && texts.startAt(row) < texts.endAt(row)) {
          int pos = texts.startAt(row);
          int width = collation.width(texts.bytes(), pos, texts.endAt(row));
          for (int i = 0; i < width; i++) {
            value = value << 8 | texts.bytes()[pos + i] & 0xFF;
          }
        }
        result.appendLong(value);
      }
    };
  }

  private static void defineSubstrings(FunctionTable table) {
    table.define(
        ScalarFuncSig.Left,
        ofTextAndNumber(
            BYTES,
            (text, from, to, number, result) ->
                result.appendBytes(text, from, from + clamp(number, to - from))));
    table.define(
        ScalarFuncSig.Right,
        ofTextAndNumber(
            BYTES,
            (text, from, to, number, result) ->
                result.appendBytes(text, to - clamp(number, to - from), to)));
    table.define(ScalarFuncSig.LeftUTF8, ofTextAndNumber(BYTES, StringFunctions::leftUtf8));
    table.define(ScalarFuncSig.RightUTF8, ofTextAndNumber(BYTES, StringFunctions::rightUtf8));
    table.define(
        ScalarFuncSig.Substring2Args,
        ofTextAndNumber(
            BYTES,
            (text, from, to, position, result) ->
                substring(text, from, to, position, Long.MAX_VALUE, result)));
    table.define(
        ScalarFuncSig.Substring3Args,
        Signature.strict(
            BYTES,
            List.of(BYTES, INT, INT),
            (context, arguments, row, result) -> {
              Column text = arguments[0];
              substring(
                  text.bytes(),
                  text.startAt(row),
                  text.endAt(row),
                  arguments[1].longAt(row),
                  arguments[2].longAt(row),
                  result);
            }));
    table.define(
        ScalarFuncSig.Substring2ArgsUTF8,
        ofTextAndNumber(
            BYTES,
            (text, from, to, position, result) ->
                substringUtf8(text, from, to, position, Long.MAX_VALUE, result)));
    table.define(
        ScalarFuncSig.Substring3ArgsUTF8,
        Signature.strict(
            BYTES,
            List.of(BYTES, INT, INT),
            (context, arguments, row, result) -> {
              Column text = arguments[0];
              substringUtf8(
                  text.bytes(),
                  text.startAt(row),
                  text.endAt(row),
                  arguments[1].longAt(row),
                  arguments[2].longAt(row),
                  result);
            }));
  }

  private static int clamp(long number, int max) {
    return Math.clamp(number, 0, max);
  }

  private static void leftUtf8(byte[] text, int from, int to, long number, Column result) {
    if (number <= 0) {
      result.appendBytes(text, from, from);
      return;
    }
    Utf8.requireValid(text, from, to);
    result.appendBytes(text, from, Utf8.offset(text, from, to, number));
  }

  private static void rightUtf8(byte[] text, int from, int to, long number, Column result) {
    if (number <= 0) {
      result.appendBytes(text, from, from);
      return;
    }
    Utf8.requireValid(text, from, to);
    result.appendBytes(text, Utf8.offsetFromEnd(text, from, to, number), to);
  }

  /** Positions count from 1, or from the end when they are negative. */
  private static void substring(
      byte[] text, int from, int to, long position, long length, Column result) {
    int totalLength = to - from;
    if (position == 0 || length <= 0 || position > totalLength || position < -totalLength) {
      result.appendBytes(text, from, from);
      return;
    }
    int start = position > 0 ? from + (int) position - 1 : to + (int) position;
    result.appendBytes(text, start, start + clamp(length, to - start));
  }

  private static void substringUtf8(
      byte[] text, int from, int to, long position, long length, Column result) {
    if (position == 0 || length <= 0) {
      result.appendBytes(text, from, from);
      return;
    }
    int start;
    if (position > 0) {
      Utf8.requireValid(text, from, to);
      start = Utf8.offset(text, from, to, position - 1);
    } else if (position < -Utf8.count(text, from, to)) {
      start = to;
    } else {
      start = Utf8.offsetFromEnd(text, from, to, -position);
    }
    result.appendBytes(text, start, Utf8.offset(text, start, to, length));
  }

  private static void defineConcatenations(FunctionTable table) {
    table.define(
        ScalarFuncSig.Concat,
        Signature.variadic(BYTES, BYTES, 1, site -> Signature.strict(StringFunctions::concat)));
    table.define(
        ScalarFuncSig.ConcatWS,
        Signature.variadic(BYTES, BYTES, 2, site -> StringFunctions::concatWithSeparator));
    table.define(
        ScalarFuncSig.Elt,
        new Signature(BYTES, List.of(INT, BYTES), 1, 2, site -> StringFunctions::element));
    table.define(
        ScalarFuncSig.MakeSet,
        new Signature(BYTES, List.of(INT, BYTES), 1, 2, site -> StringFunctions::makeSet));
  }

  private static void concat(EvalContext context, Column[] arguments, int row, Column result) {
    long length = 0;
    for (Column text : arguments) {
      length += text.endAt(row) - text.startAt(row);
    }
    byte[] joined = new byte[Texts.reserveLength(length)];
    int pos = 0;
    for (Column text : arguments) {
      pos = copy(text, row, joined, pos);
    }
    result.appendBytes(joined);
  }

  private static int copy(Column text, int row, byte[] target, int pos) {
    int length = text.endAt(row) - text.startAt(row);
    System.arraycopy(text.bytes(), text.startAt(row), target, pos, length);
    return pos + length;
  }

  private static void concatWithSeparator(
      EvalContext context, Column[] arguments, int rows, Column result) {
    for (int row = 0; row < rows; row++) {
      if (arguments[0].isNull(row)) {
        result.appendNull();
      } else {
        result.appendBytes(join(arguments, row, -1, arguments[0]));
      }
    }
  }

  private static void makeSet(EvalContext context, Column[] arguments, int rows, Column result) {
    Column comma = Column.constant(BYTES);
    comma.appendBytes(new byte[] {','});
    for (int row = 0; row < rows; row++) {
      if (arguments[0].isNull(row)) {
        result.appendNull();
      } else {
        result.appendBytes(join(arguments, row, arguments[0].longAt(row), comma));
      }
    }
  }

  /**
   * Joins the non-NULL arguments, from the second on, that {@code bits} selects. A mask of -1
   * selects them all; any other can select only among the first 64.
   */
  private static byte[] join(Column[] arguments, int row, long bits, Column separator) {
    int separatorLength = separator.endAt(row) - separator.startAt(row);
    long length = 0;
    int parts = 0;
    for (int i = 1; i < arguments.length; i++) {
      if (isSelected(arguments[i], row, bits, i)) {
        length += arguments[i].endAt(row) - arguments[i].startAt(row);
        parts++;
      }
    }
    byte[] joined =
        new byte[Texts.reserveLength(length + (long) separatorLength * Math.max(parts - 1, 0))];
    int pos = 0;
    for (int i = 1; i < arguments.length; i++) {
      if (isSelected(arguments[i], row, bits, i)) {
        pos = copy(arguments[i], row, joined, pos);
        if (--parts > 0) {
          pos = copy(separator, row, joined, pos);
        }
      }
    }
    return joined;
  }

  private static boolean isSelected(Column text, int row, long bits, int number) {
    return !text.isNull(row)
        && (bits == -1 || number <= Long.SIZE && (bits >> number - 1 & 1) != 0);
  }

  private static void element(EvalContext context, Column[] arguments, int rows, Column result) {
    for (int row = 0; row < rows; row++) {
      long number = arguments[0].isNull(row) ? 0 : arguments[0].longAt(row);
      if (number <= 0 || number >= arguments.length) {
        result.appendNull();
      } else {
        result.appendFrom(arguments[(int) number], row);
      }
    }
  }

  private static void insert(EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    insert(text.endAt(row) - text.startAt(row), arguments, row, result);
  }

  /** As in TiKV, the bounds are checked against the character count, but applied to bytes. */
  private static void insertUtf8(EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    Column inserted = arguments[3];
    int length = Utf8.count(text.bytes(), text.startAt(row), text.endAt(row));
    Utf8.requireValid(inserted.bytes(), inserted.startAt(row), inserted.endAt(row));
    insert(length, arguments, row, result);
  }

  private static void insert(int length, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    long position = arguments[1].longAt(row);
    if (position < 1 || position > length) {
      result.appendFrom(text, row);
      return;
    }
    long replaced = arguments[2].longAt(row);
    int max = length - (int) position + 1;
    int suffixStart = (int) position - 1 + (replaced < 0 || replaced > max ? max : (int) replaced);
    Column inserted = arguments[3];
    int start = text.startAt(row);
    int end = text.endAt(row);
    int insertedLength = inserted.endAt(row) - inserted.startAt(row);
    byte[] spliced =
        new byte[Math.addExact((int) position - 1 + end - start - suffixStart, insertedLength)];
    System.arraycopy(text.bytes(), start, spliced, 0, (int) position - 1);
    int pos = copy(inserted, row, spliced, (int) position - 1);
    System.arraycopy(text.bytes(), start + suffixStart, spliced, pos, end - start - suffixStart);
    result.appendBytes(spliced);
  }

  private static void reverse(byte[] text, int from, int to, Column result) {
    byte[] reversed = new byte[to - from];
    for (int i = 0; i < reversed.length; i++) {
      reversed[i] = text[to - 1 - i];
    }
    result.appendBytes(reversed);
  }

  private static void reverseUtf8(byte[] text, int from, int to, Column result) {
    Utf8.requireValid(text, from, to);
    byte[] reversed = new byte[to - from];
    int end = to;
    while (end > from) {
      int start = Utf8.offsetFromEnd(text, from, end, 1);
      System.arraycopy(text, start, reversed, to - end, end - start);
      end = start;
    }
    result.appendBytes(reversed);
  }

  private static void repeat(byte[] text, int from, int to, long number, Column result) {
    int length = to - from;
    long times = length == 0 ? 0 : Math.clamp(number, 0, Integer.MAX_VALUE);
    byte[] repeated = new byte[Texts.reserveLength(length * times)];
    for (int pos = 0; pos < repeated.length; pos += length) {
      System.arraycopy(text, from, repeated, pos, length);
    }
    result.appendBytes(repeated);
  }

  private static void space(EvalContext context, Column[] arguments, int row, Column result) {
    long number = arguments[0].longAt(row);
    if (number > Texts.MAX_BLOB_WIDTH) {
      result.appendNull();
      return;
    }
    byte[] spaces = new byte[Texts.reserveLength(Math.max(number, 0))];
    Arrays.fill(spaces, (byte) ' ');
    result.appendBytes(spaces);
  }
}
