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
  private static final long MAX_IPV4 = 0xFFFF_FFFFL;

  private AddressFunctions() {}

  public static void define(FunctionTable table) {
    table.define(ScalarFuncSig.InetAton, ofText(INT, AddressFunctions::inetAton));
    table.define(
        ScalarFuncSig.InetNtoa, Signature.strict(BYTES, List.of(INT), AddressFunctions::inetNtoa));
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
              String address = IpAddress.format(Arrays.copyOfRange(text, from, to));
              append(address == null ? null : address.getBytes(ISO_8859_1), result);
            }));
    table.define(
        ScalarFuncSig.IsIPv4, predicate(text -> IpAddress.parseV4(text, 0, text.length) != null));
    table.define(
        ScalarFuncSig.IsIPv6, predicate(text -> IpAddress.parseV6(text, 0, text.length) != null));
    table.define(ScalarFuncSig.IsIPv4Compat, predicate(IpAddress::isCompatible));
    table.define(ScalarFuncSig.IsIPv4Mapped, predicate(IpAddress::isMapped));
    table.define(ScalarFuncSig.UUID, Signature.of(BYTES, List.of(), site -> ParsedUuid::generate));
    table.define(
        ScalarFuncSig.UUIDVersion,
        ofText(
            INT,
            (text, from, to, result) -> {
              ParsedUuid uuid = ParsedUuid.parse(text, from, to);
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
  private static Signature predicate(Predicate<byte[]> condition) {
    return Signature.of(
        INT,
        List.of(BYTES),
        site ->
            (context, arguments, rows, result) -> {
              for (int row = 0; row < rows; row++) {
                result.appendBoolean(
                    !arguments[0].isNull(row) && condition.test(arguments[0].bytesAt(row)));
              }
            });
  }

  /** INET_ATON. Short forms are allowed: {@code 127.1} is {@code 127.0.0.1}. */
  private static void inetAton(byte[] text, int from, int to, Column result) {
    long number = 0;
    int octet = 0;
    int dots = 0;
    boolean valid = from < to && text[to - 1] != '.';
    for (int i = from; i < to && valid; i++) {
      if (text[i] >= '0' && text[i] <= '9') {
        octet = octet * 10 + text[i] - '0';
        valid = octet <= 0xFF;
      } else {
        number = number << 8 | octet;
        octet = 0;
        valid = text[i] == '.' && ++dots <= 3;
      }
    }
    if (valid) {
      int missingBits = dots == 1 ? 16 : dots == 2 ? 8 : 0;
      result.appendLong(number << missingBits + 8 | octet);
    } else {
      result.appendNull();
    }
  }

  private static void inetNtoa(EvalContext context, Column[] arguments, int row, Column result) {
    long number = arguments[0].longAt(row);
    if (number < 0 || number > MAX_IPV4) {
      result.appendNull();
      return;
    }
    byte[] address = {
      (byte) (number >> 24), (byte) (number >> 16), (byte) (number >> 8), (byte) number
    };
    append(String.valueOf(IpAddress.format(address)).getBytes(ISO_8859_1), result);
  }

  /** Unix time in seconds, with six fractional digits. */
  private static void timestamp(byte[] text, int from, int to, Column result) {
    ParsedUuid uuid = ParsedUuid.parse(text, from, to);
    Long micros = uuid == null ? null : uuid.micros();
    if (micros == null) {
      result.appendNull();
    } else {
      result.appendDecimal(Decimal.parse(BigDecimal.valueOf(micros, 6).toPlainString()));
    }
  }
}
