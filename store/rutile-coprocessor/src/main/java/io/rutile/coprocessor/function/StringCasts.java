package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.JSON;
import static io.rutile.coprocessor.eval.EvalType.REAL;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.type.Utf8;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Casts to text and binary strings. Values longer than the type allows are truncated, and BINARY is
 * padded with zeros.
 */
public final class StringCasts {
  private static final int DATA_TOO_LONG = 1406;

  /** The character sets whose lengths count characters rather than bytes. */
  private static final Set<String> CHARACTER_SETS = Set.of("utf8", "utf8mb4", "gbk", "gb18030");

  private static final int REPLACEMENT = 0xFFFD;

  private StringCasts() {}

  public static void define(FunctionTable table) {
    define(table, ScalarFuncSig.CastIntAsString, INT, StringCasts::ofInteger);
    define(table, ScalarFuncSig.CastRealAsString, REAL, StringCasts::ofReal);
    define(
        table,
        ScalarFuncSig.CastDecimalAsString,
        DECIMAL,
        site -> (column, row) -> column.decimalAt(row).toPlainString());
    define(
        table,
        ScalarFuncSig.CastTimeAsString,
        DATETIME,
        site -> (column, row) -> Times.toText(column.longAt(row)));
    define(
        table,
        ScalarFuncSig.CastDurationAsString,
        DURATION,
        site -> (column, row) -> Durations.toText(column.longAt(row)));
    table.define(
        ScalarFuncSig.CastStringAsString,
        Signature.of(BYTES, List.of(BYTES), site -> Signature.strict(ofText(site))));
    // JSON is never truncated.
    table.define(
        ScalarFuncSig.CastJsonAsString,
        Signature.strict(
            BYTES,
            List.of(JSON),
            (context, arguments, row, result) -> {
              result.appendBytes(arguments[0].jsonAt(row).text());
            }));
  }

  /** Converts a row's value to a string. */
  @FunctionalInterface
  private interface Formatter {
    String of(Column column, int row);
  }

  /** Prepares the conversion for a call site. */
  @FunctionalInterface
  private interface Factory {
    Formatter prepare(CallSite site);
  }

  private static void define(
      FunctionTable table, ScalarFuncSig name, EvalType from, Factory factory) {
    table.define(
        name,
        Signature.of(
            BYTES,
            List.of(from),
            site -> {
              FieldType argument = site.arguments().getFirst();
              if (argument.evalType() == EvalType.ENUM) {
                return Signature.strict(ofText(site));
              }
              if (argument.tp() == MysqlType.BIT) {
                if (site.constants().getFirst() != null) {
                  throw new PlanException("BIT values are supported only as column references");
                }
                return Signature.strict(ofBits(site.type().flen()));
              }
              Formatter text = factory.prepare(site);
              Target target = new Target(site.type());
              return Signature.strict((context, arguments, row, result) -> {
                byte[] bytes = text.of(arguments[0], row).getBytes(ISO_8859_1);
                target.append(context, bytes, 0, bytes.length, result);
              });
            }));
  }

  private static Formatter ofInteger(CallSite site) {
    FieldType type = site.arguments().getFirst();
    if (type.tp() == MysqlType.YEAR) {
      return (column, row) -> column.longAt(row) == 0 ? "0000" : Long.toString(column.longAt(row));
    }
    return type.isUnsigned()
        ? (column, row) -> Long.toUnsignedString(column.longAt(row))
        : (column, row) -> Long.toString(column.longAt(row));
  }

  private static Formatter ofReal(CallSite site) {
    return site.arguments().getFirst().tp() == MysqlType.FLOAT
        ? (column, row) -> Reals.toText((float) column.doubleAt(row))
        : (column, row) -> Reals.toText(column.doubleAt(row));
  }

  private static Signature.RowFunction ofText(CallSite site) {
    Target target = new Target(site.type());
    return (context, arguments, row, result) -> {
      Column text = arguments[0];
      target.append(context, text.bytes(), text.startAt(row), text.endAt(row), result);
    };
  }

  /** Returns the integer's low {@code length} bytes, big-endian. */
  private static Signature.RowFunction ofBits(int length) {
    return (context, arguments, row, result) -> {
      if (length <= 0 || length > Long.BYTES) {
        throw new EvalException(EvalException.UNKNOWN, "Unsupported ret_field_type.Flen " + length);
      }
      byte[] bytes = new byte[length];
      for (int i = 0; i < length; i++) {
        bytes[i] = (byte) (arguments[0].longAt(row) >>> (length - 1 - i) * 8);
      }
      result.appendBytes(bytes);
    };
  }

  /** The result type of a cast. */
  private static final class Target {
    private final int length;
    private final boolean isLengthInCharacters;
    private final boolean zeroPadded;

    Target(FieldType type) {
      length = type.flen();
      isLengthInCharacters = CHARACTER_SETS.contains(type.charset());
      zeroPadded =
          type.tp() == MysqlType.STRING && length >= 0 && Collation.isBinary(type.collate());
    }

    void append(EvalContext context, byte[] text, int from, int to, Column result) {
      int end = length < 0 || to - from <= length ? to : truncate(context, text, from, to);
      if (!zeroPadded || end - from >= length) {
        result.appendBytes(text, from, end);
        return;
      }
      byte[] padded =
          Arrays.copyOf(Arrays.copyOfRange(text, from, end), Texts.reserveLength(length));
      result.appendBytes(padded);
    }

    private int truncate(EvalContext context, byte[] text, int from, int to) {
      int count = to - from;
      int end = from + length;
      if (isLengthInCharacters) {
        count = 0;
        end = from;
        int pos = from;
        while (pos < to) {
          int character = Utf8.codePoint(text, pos, to);
          int width =
              character == Utf8.INVALID
                  ? Utf8.malformedWidth(text, pos, to)
                  : Utf8.width(character);
          if (count++ < length) {
            // TiKV counts a replacement character as one byte.
            end += character == Utf8.INVALID || character == REPLACEMENT ? 1 : width;
          }
          pos += width;
        }
        if (count <= length) {
          return to;
        }
      }
      context.handleTruncation(
          new EvalException(
              DATA_TOO_LONG, "Data Too Long, field len " + length + ", data len " + count));
      return end;
    }
  }
}
