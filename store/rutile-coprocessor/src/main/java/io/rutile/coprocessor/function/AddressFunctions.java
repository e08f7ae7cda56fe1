package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.function.Texts.ofText;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** IP address and UUID functions. */
public final class AddressFunctions {
  private static final long LARGEST_V4 = 0xFFFF_FFFFL;

  private AddressFunctions() {}

  public static void define(FunctionTable table) {
    table.define(ScalarFuncSig.InetAton, ofText(INT, AddressFunctions::toNumber));
    table.define(
        ScalarFuncSig.InetNtoa,
        Signature.strict(BYTES, List.of(INT), AddressFunctions::fromNumber));
    table.define(
        ScalarFuncSig.Inet6Aton,
        ofText(
            BYTES,
            (text, from, to, result) -> {
              byte[] address = IpAddress.parseV6(text, from, to);
              append(address != null ? address : IpAddress.parseV4(text, from, to), result);
            }));
    table.define(
        ScalarFuncSig.Inet6Ntoa,
        ofText(
            BYTES,
            (text, from, to, result) -> {
              String address = IpAddress.print(Arrays.copyOfRange(text, from, to));
              append(address == null ? null : address.getBytes(ISO_8859_1), result);
            }));
    table.define(
        ScalarFuncSig.IsIPv4, test(text -> IpAddress.parseV4(text, 0, text.length) != null));
    table.define(
        ScalarFuncSig.IsIPv6, test(text -> IpAddress.parseV6(text, 0, text.length) != null));
    table.define(ScalarFuncSig.IsIPv4Compat, test(IpAddress::isCompatible));
    table.define(ScalarFuncSig.IsIPv4Mapped, test(IpAddress::isMapped));
    table.define(ScalarFuncSig.UUID, Signature.of(BYTES, List.of(), site -> Uuids::generate));
    table.define(
        ScalarFuncSig.UUIDVersion,
        ofText(
            INT,
            (text, from, to, result) -> {
              Uuids uuid = Uuids.parse(text, from, to);
              if (uuid == null) {
                result.appendNull();
              } else {
                result.appendLong(uuid.version());
              }
            }));
    table.define(ScalarFuncSig.UUIDTimestamp, ofText(DECIMAL, AddressFunctions::timestamp));
  }

  private static void append(byte @Nullable [] value, Column result) {
    if (value == null) {
      result.appendNull();
    } else {
      result.appendBytes(value);
    }
  }

  /** A predicate that returns 0 for NULL. */
  private static Signature test(Predicate<byte[]> test) {
    return Signature.of(
        INT,
        List.of(BYTES),
        site ->
            (context, arguments, rows, result) -> {
              for (int row = 0; row < rows; row++) {
                result.appendBoolean(
                    !arguments[0].isNull(row) && test.test(arguments[0].bytesAt(row)));
              }
            });
  }

  /** INET_ATON. Short forms are allowed: {@code 127.1} is {@code 127.0.0.1}. */
  private static void toNumber(byte[] text, int from, int to, Column result) {
    long number = 0;
    int part = 0;
    int dots = 0;
    boolean valid = from < to && text[to - 1] != '.';
    for (int i = from; i < to && valid; i++) {
      if (text[i] >= '0' && text[i] <= '9') {
        part = part * 10 + text[i] - '0';
        valid = part <= 0xFF;
      } else {
        number = number << 8 | part;
        part = 0;
        valid = text[i] == '.' && ++dots <= 3;
      }
    }
    if (valid) {
      int missing = dots == 1 ? 16 : dots == 2 ? 8 : 0;
      result.appendLong(number << missing + 8 | part);
    } else {
      result.appendNull();
    }
  }

  private static void fromNumber(EvalContext context, Column[] arguments, int row, Column result) {
    long number = arguments[0].longAt(row);
    if (number < 0 || number > LARGEST_V4) {
      result.appendNull();
      return;
    }
    byte[] address = {
      (byte) (number >> 24), (byte) (number >> 16), (byte) (number >> 8), (byte) number
    };
    append(String.valueOf(IpAddress.print(address)).getBytes(ISO_8859_1), result);
  }

  /** Unix time in seconds, with six fractional digits. */
  private static void timestamp(byte[] text, int from, int to, Column result) {
    Uuids uuid = Uuids.parse(text, from, to);
    Long micros = uuid == null ? null : uuid.micros();
    if (micros == null) {
      result.appendNull();
    } else {
      result.appendDecimal(Decimal.parse(BigDecimal.valueOf(micros, 6).toPlainString()));
    }
  }
}
