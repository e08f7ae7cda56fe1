package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.function.Texts.ofText;
import static io.rutile.coprocessor.function.Texts.ofTwoTexts;

import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Utf8;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;

/** String trimming and padding functions. */
public final class TrimFunctions {
  /** The TRIM directions, as encoded in requests. */
  private static final int BOTH = 1;

  private static final int LEADING = 2;
  private static final int TRAILING = 3;

  private TrimFunctions() {}

  public static void define(FunctionTable table) {
    table.define(
        ScalarFuncSig.LTrim,
        ofText(
            BYTES,
            (text, from, to, result) ->
                result.appendBytes(text, trimmedStart(text, from, to), to)));
    table.define(
        ScalarFuncSig.RTrim,
        ofText(
            BYTES,
            (text, from, to, result) ->
                result.appendBytes(text, from, Collation.unpaddedEnd(text, from, to))));
    table.define(
        ScalarFuncSig.Trim1Arg,
        ofText(
            BYTES,
            (text, from, to, result) -> {
              int start = trimmedStart(text, from, to);
              result.appendBytes(text, start, Collation.unpaddedEnd(text, start, to));
            }));
    table.define(
        ScalarFuncSig.Trim2Args,
        ofTwoTexts(
            BYTES,
            (text, from, to, affix, affixFrom, affixTo, result) ->
                trim(text, from, to, affix, affixFrom, affixTo, BOTH, result)));
    table.define(
        ScalarFuncSig.Trim3Args,
        Signature.strict(
            BYTES,
            List.of(BYTES, BYTES, INT),
            (context, arguments, row, result) -> {
              long direction = arguments[2].longAt(row);
              if (direction < BOTH || direction > TRAILING) {
                throw new EvalException(
                    EvalException.UNKNOWN, "invalid direction value: " + direction);
              }
              Texts.apply(
                  (text, from, to, affix, affixFrom, affixTo, target) ->
                      trim(text, from, to, affix, affixFrom, affixTo, (int) direction, target),
                  arguments[0],
                  arguments[1],
                  row,
                  result);
            }));
    List<EvalType> padding = List.of(BYTES, INT, BYTES);
    table.define(ScalarFuncSig.Lpad, Signature.strict(BYTES, padding, pad(true, false)));
    table.define(ScalarFuncSig.Rpad, Signature.strict(BYTES, padding, pad(false, false)));
    table.define(ScalarFuncSig.LpadUTF8, Signature.strict(BYTES, padding, pad(true, true)));
    table.define(ScalarFuncSig.RpadUTF8, Signature.strict(BYTES, padding, pad(false, true)));
  }

  private static int trimmedStart(byte[] text, int from, int to) {
    int start = from;
    while (start < to && text[start] == ' ') {
      start++;
    }
    return start;
  }

  private static void trim(
      byte[] text,
      int from,
      int to,
      byte[] affix,
      int affixFrom,
      int affixTo,
      int direction,
      Column result) {
    int length = affixTo - affixFrom;
    int start = from;
    int end = to;
    if (length > 0 && direction != TRAILING) {
      while (to - start >= length
          && Arrays.equals(text, start, start + length, affix, affixFrom, affixTo)) {
        start += length;
      }
    }
    if (length > 0 && direction != LEADING) {
      // As in TiKV, this scans the whole string, so trimming "aa" from both ends of "aaa" leaves
      // nothing.
      while (end - from >= length
          && Arrays.equals(text, end - length, end, affix, affixFrom, affixTo)) {
        end -= length;
      }
    }
    result.appendBytes(text, start, Math.max(start, end));
  }

  private static Signature.RowFunction pad(boolean left, boolean inCharacters) {
    return (context, arguments, row, result) -> pad(arguments, row, result, left, inCharacters);
  }

  /** LPAD and RPAD. Lengths count bytes, or characters of up to four bytes. */
  private static void pad(
      Column[] arguments, int row, Column result, boolean left, boolean inCharacters) {
    Column text = arguments[0];
    Column pad = arguments[2];
    int length = length(text, row, inCharacters);
    int padLength = length(pad, row, inCharacters);
    long target = arguments[1].longAt(row);
    if (target < 0 || target > Texts.MAX_BLOB_WIDTH / (inCharacters ? 4 : 1)) {
      result.appendNull();
    } else if (target <= length) {
      int start = text.startAt(row);
      int end =
          inCharacters
              ? Utf8.offset(text.bytes(), start, text.endAt(row), target)
              : start + (int) target;
      result.appendBytes(text.bytes(), start, end);
    } else if (padLength == 0) {
      result.appendNull();
    } else {
      result.appendBytes(padded(text, pad, row, (int) target - length, padLength, left));
    }
  }

  private static int length(Column text, int row, boolean inCharacters) {
    return inCharacters
        ? Utf8.count(text.bytes(), text.startAt(row), text.endAt(row))
        : text.endAt(row) - text.startAt(row);
  }

  /** Pads the text by {@code padCount} characters or bytes, repeating {@code pad}. */
  private static byte[] padded(
      Column text, Column pad, int row, int padCount, int padLength, boolean left) {
    int padStart = pad.startAt(row);
    int padBytes = pad.endAt(row) - padStart;
    int textBytes = text.endAt(row) - text.startAt(row);
    int partialPadBytes =
        padBytes == padLength
            ? padCount % padLength
            : Utf8.offset(pad.bytes(), padStart, pad.endAt(row), padCount % padLength) - padStart;
    int fullPadBytes = padCount / padLength * padBytes;
    byte[] out = new byte[Texts.reserveLength((long) textBytes + fullPadBytes + partialPadBytes)];
    int pos = left ? 0 : textBytes;
    for (int i = 0; i < fullPadBytes; i += padBytes) {
      System.arraycopy(pad.bytes(), padStart, out, pos + i, padBytes);
    }
    System.arraycopy(pad.bytes(), padStart, out, pos + fullPadBytes, partialPadBytes);
    System.arraycopy(
        text.bytes(), text.startAt(row), out, left ? fullPadBytes + partialPadBytes : 0, textBytes);
    return out;
  }
}
