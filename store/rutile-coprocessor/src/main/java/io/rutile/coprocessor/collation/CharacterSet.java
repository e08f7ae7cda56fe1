package io.rutile.coprocessor.collation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.type.Utf8;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.util.Arrays;
import java.util.Locale;

/**
 * A MySQL character set. Text is stored as UTF-8 in every character set. The set's own encoding is
 * used only in conversions to and from binary strings.
 */
public enum CharacterSet {
  UTF8,
  UTF8MB4,
  /** Treated as UTF-8, as in TiDB. */
  LATIN1,
  ASCII,
  BINARY,
  GBK,
  GB18030;

  private static final int CANNOT_CONVERT = 3854;
  private static final int MAX_QUOTED_BYTES = 6;

  /** Throws {@link PlanException} for a name that TiKV does not support. */
  public static CharacterSet of(String name) {
    for (CharacterSet set : values()) {
      if (set.lowerCaseName().equals(name)) {
        return set;
      }
    }
    throw new PlanException("Unsupported charset: " + name);
  }

  /**
   * Encodes UTF-8 text in this character set. Only GBK and GB18030 change the bytes. As in TiKV,
   * GBK encodes the euro sign as 0x80 (which it does not decode), and an unmappable character as an
   * HTML character reference.
   */
  public byte[] encode(byte[] text, int from, int to) {
    if (this != GBK && this != GB18030) {
      return Arrays.copyOfRange(text, from, to);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(to - from);
    int pos = from;
    while (pos < to) {
      int character = Utf8.codePoint(text, pos, to);
      if (character == Utf8.INVALID) {
        throw new EvalException(EvalException.UNKNOWN, "encoding failed");
      }
      pos += Utf8.width(character);
      int code = this == GBK ? GbCodes.gbk(character) : GbCodes.gb18030(character);
      if (code == 0 && character != 0) {
        bytes.writeBytes(("&#" + character + ";").getBytes(UTF_8));
        continue;
      }
      for (int shift = code >>> 16 != 0 ? 24 : code > 0xFF ? 8 : 0; shift >= 0; shift -= 8) {
        bytes.write(code >>> shift);
      }
    }
    return bytes.toByteArray();
  }

  /** Decodes bytes in this character set to UTF-8. Throws if they are invalid. */
  public byte[] decode(byte[] bytes, int from, int to) {
    return switch (this) {
      case BINARY -> Arrays.copyOfRange(bytes, from, to);
      case UTF8, UTF8MB4, LATIN1 -> copyIfValid(Utf8.isValid(bytes, from, to), bytes, from, to);
      case ASCII -> copyIfValid(isAscii(bytes, from, to), bytes, from, to);
      case GBK -> decodeGbk(bytes, from, to);
      case GB18030 -> decodeGb18030(bytes, from, to, bytes, from, to).toString().getBytes(UTF_8);
    };
  }

  private byte[] copyIfValid(boolean valid, byte[] bytes, int from, int to) {
    if (!valid) {
      throw cannotConvert(bytes, from, to);
    }
    return Arrays.copyOfRange(bytes, from, to);
  }

  private static boolean isAscii(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] < 0) {
        return false;
      }
    }
    return true;
  }

  private byte[] decodeGbk(byte[] bytes, int from, int to) {
    StringBuilder text = new StringBuilder(to - from);
    int pos = from;
    while (pos < to) {
      if (bytes[pos] >= 0) {
        text.append((char) bytes[pos++]);
        continue;
      }
      if (pos + 1 == to) {
        throw cannotConvert(bytes, from, to);
      }
      if (bytes[pos + 1] >= '0' && bytes[pos + 1] <= '9') {
        text.append(decodeGb18030(bytes, pos, Math.min(pos + 4, to), bytes, from, to));
        pos += 4;
        continue;
      }
      char character = GbCodes.fromGbk((bytes[pos] & 0xFF) << 8 | bytes[pos + 1] & 0xFF);
      if (character == 0) {
        throw cannotConvert(bytes, from, to);
      }
      text.append(character);
      pos += 2;
    }
    return text.toString().getBytes(UTF_8);
  }

  /** Decodes {@code bytes[from, to)}. An error quotes {@code input[inputFrom, inputTo)}. */
  private CharBuffer decodeGb18030(
      byte[] bytes, int from, int to, byte[] input, int inputFrom, int inputTo) {
    try {
      return GbCodes.GB18030
          .newDecoder()
          .onMalformedInput(CodingErrorAction.REPORT)
          .onUnmappableCharacter(CodingErrorAction.REPORT)
          .decode(ByteBuffer.wrap(bytes, from, to - from));
    } catch (CharacterCodingException e) {
      throw cannotConvert(input, inputFrom, inputTo);
    }
  }

  private EvalException cannotConvert(byte[] bytes, int from, int to) {
    StringBuilder quoted = new StringBuilder("'");
    for (int i = from; i < to; i++) {
      if (i == from + MAX_QUOTED_BYTES) {
        quoted.append("...");
        break;
      }
      quoted.append(
          bytes[i] >= 0
              ? String.valueOf((char) bytes[i])
              : String.format(Locale.ROOT, "\\x%02X", bytes[i]));
    }
    return new EvalException(
        CANNOT_CONVERT, "Cannot convert string " + quoted + "' from binary to " + lowerCaseName());
  }

  private String lowerCaseName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
