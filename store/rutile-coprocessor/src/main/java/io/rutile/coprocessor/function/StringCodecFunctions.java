package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.function.Texts.ofText;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rutile.coprocessor.collation.CharacterSet;
import io.rutile.coprocessor.collation.LetterCase;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** String conversions: number bases, Base64, quoting, character sets and letter case. */
public final class StringCodecFunctions {
  private static final int BASE64_LINE_LENGTH = 76;

  private static final byte[] LINE_END = {'\n'};
  private static final byte[] HEX = "0123456789ABCDEF".getBytes(ISO_8859_1);
  private static final byte[] QUOTED_NULL = "NULL".getBytes(ISO_8859_1);
  private static final int CONTROL_Z = 26;

  private StringCodecFunctions() {}

  public static void define(FunctionTable table) {
    table.define(ScalarFuncSig.Bin, ofNumber(Long::toBinaryString));
    table.define(ScalarFuncSig.OctInt, ofNumber(Long::toOctalString));
    table.define(
        ScalarFuncSig.HexIntArg,
        ofNumber(number -> Long.toHexString(number).toUpperCase(Locale.ROOT)));
    table.define(ScalarFuncSig.OctString, ofText(BYTES, StringCodecFunctions::octal));
    table.define(ScalarFuncSig.HexStrArg, ofText(BYTES, StringCodecFunctions::hex));
    table.define(ScalarFuncSig.UnHex, ofText(BYTES, StringCodecFunctions::unhex));
    table.define(ScalarFuncSig.ToBase64, ofText(BYTES, StringCodecFunctions::toBase64));
    table.define(ScalarFuncSig.FromBase64, ofText(BYTES, StringCodecFunctions::fromBase64));
    table.define(
        ScalarFuncSig.Quote,
        Signature.of(BYTES, List.of(BYTES), site -> StringCodecFunctions::quote));
    table.define(
        ScalarFuncSig.ToBinary,
        Signature.of(
            BYTES,
            List.of(BYTES),
            site -> {
              CharacterSet set = CharacterSet.of(site.arguments().getFirst().charset());
              return strict(
                  (text, from, to, result) -> result.appendBytes(set.encode(text, from, to)));
            }));
    table.define(
        ScalarFuncSig.FromBinary,
        Signature.of(
            BYTES,
            List.of(BYTES),
            site -> {
              CharacterSet set = CharacterSet.of(site.type().charset());
              return strict(
                  (text, from, to, result) -> result.appendBytes(set.decode(text, from, to)));
            }));
    // Binary strings have no case.
    table.define(ScalarFuncSig.Upper, ofText(BYTES, StringCodecFunctions::identity));
    table.define(ScalarFuncSig.Lower, ofText(BYTES, StringCodecFunctions::identity));
    table.define(ScalarFuncSig.UpperUTF8, letterCase(LetterCase.UPPER));
    table.define(ScalarFuncSig.LowerUTF8, letterCase(LetterCase.LOWER));
  }

  private static Function strict(Texts.TextFunction function) {
    return Signature.strict(
        (context, arguments, row, result) -> Texts.apply(function, arguments[0], row, result));
  }

  private static Signature letterCase(LetterCase letterCase) {
    return Signature.of(
        BYTES,
        List.of(BYTES),
        site -> {
          CharacterSet set = CharacterSet.of(site.arguments().getFirst().charset());
          return strict((text, from, to, result) ->
              result.appendBytes(letterCase.convert(set, text, from, to)));
        });
  }

  private static void identity(byte[] text, int from, int to, Column result) {
    result.appendBytes(text, from, to);
  }

  private static Signature ofNumber(LongFunction<String> formatter) {
    return Signature.strict(
        BYTES,
        List.of(INT),
        (context, arguments, row, result) ->
            result.appendBytes(formatter.apply(arguments[0].longAt(row)).getBytes(ISO_8859_1)));
  }

  /** OCT of the string's leading decimal number, as an unsigned value that saturates at 2^64-1. */
  private static void octal(byte[] text, int from, int to, Column result) {
    if (from == to) {
      result.appendNull();
      return;
    }
    int pos = from;
    while (pos < to && isSpace(text[pos])) {
      pos++;
    }
    boolean negative = pos < to && text[pos] == '-';
    if (negative || pos < to && text[pos] == '+') {
      pos++;
    }
    long value = 0;
    for (; pos < to && text[pos] >= '0' && text[pos] <= '9'; pos++) {
      int digit = text[pos] - '0';
      if (Long.compareUnsigned(value, Long.divideUnsigned(-1 - digit, 10)) > 0) {
        value = -1;
        negative = false;
        break;
      }
      value = value * 10 + digit;
    }
    result.appendBytes(Long.toOctalString(negative ? -value : value).getBytes(ISO_8859_1));
  }

  private static boolean isSpace(byte character) {
    return character == ' ' || character >= '\t' && character <= '\r' && character != 0x0B;
  }

  private static void hex(byte[] text, int from, int to, Column result) {
    byte[] digits = new byte[Math.multiplyExact(to - from, 2)];
    for (int i = from; i < to; i++) {
      digits[(i - from) * 2] = HEX[text[i] >> 4 & 0xF];
      digits[(i - from) * 2 + 1] = HEX[text[i] & 0xF];
    }
    result.appendBytes(digits);
  }

  /** An odd number of digits is padded with a leading 0. */
  private static void unhex(byte[] text, int from, int to, Column result) {
    int length = to - from;
    byte[] bytes = new byte[(length + 1) / 2];
    for (int i = 0; i < length; i++) {
      int digit = Character.digit(text[from + i], 16);
      if (digit < 0) {
        result.appendNull();
        return;
      }
      int index = (i + length % 2) / 2;
      bytes[index] = (byte) (bytes[index] << 4 | digit);
    }
    result.appendBytes(bytes);
  }

  private static void toBase64(byte[] text, int from, int to, Column result) {
    if (to - from > Texts.MAX_BLOB_WIDTH) {
      result.appendBytes(text, from, from);
      return;
    }
    result.appendBytes(
        Base64.getMimeEncoder(BASE64_LINE_LENGTH, LINE_END)
            .encode(Arrays.copyOfRange(text, from, to)));
  }

  /** Ignores whitespace. Returns an empty string for a wrong length, and NULL for other errors. */
  private static void fromBase64(byte[] text, int from, int to, Column result) {
    byte[] digits = new byte[to - from];
    int length = 0;
    for (int i = from; i < to; i++) {
      if (text[i] != 0x0B && !isSpace(text[i])) {
        digits[length++] = text[i];
      }
    }
    if (length % 4 != 0) {
      result.appendBytes(text, from, from);
      return;
    }
    digits = Arrays.copyOf(digits, length);
    byte @Nullable [] bytes;
    try {
      bytes = Base64.getDecoder().decode(digits);
    } catch (IllegalArgumentException e) {
      bytes = null;
    }
    // Java's decoder ignores nonzero trailing bits, so check by encoding again.
    if (bytes != null && Arrays.equals(Base64.getEncoder().encode(bytes), digits)) {
      result.appendBytes(bytes);
    } else {
      result.appendNull();
    }
  }

  private static void quote(EvalContext context, Column[] arguments, int rows, Column result) {
    Column texts = arguments[0];
    for (int row = 0; row < rows; row++) {
      if (texts.isNull(row)) {
        result.appendBytes(QUOTED_NULL);
        continue;
      }
      ByteArrayOutputStream quoted = new ByteArrayOutputStream();
      quoted.write('\'');
      for (int i = texts.startAt(row); i < texts.endAt(row); i++) {
        byte character = texts.bytes()[i];
        boolean escaped =
            character == '\'' || character == '\\' || character == 0 || character == CONTROL_Z;
        if (escaped) {
          quoted.write('\\');
        }
        quoted.write(character == 0 ? '0' : character == CONTROL_Z ? 'Z' : character);
      }
      quoted.write('\'');
      result.appendBytes(quoted.toByteArray());
    }
  }
}
