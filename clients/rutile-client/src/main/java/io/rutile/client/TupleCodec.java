package io.rutile.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.rutile.client.internal.route.StrictUtf8;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * FoundationDB's tuple encoding ({@code design/tuple.md} in its repository). Each element is a type
 * code and a body that sorts as its value does. No type code is 0xff, so that byte can escape a
 * zero that does not end a string or a nested tuple.
 */
final class TupleCodec {
  private static final int NULL = 0x00;
  private static final int BYTES = 0x01;
  private static final int STRING = 0x02;
  private static final int NESTED = 0x05;
  private static final int NEGATIVE_BIG = 0x0b;

  /** An integer of up to eight bytes adds its length to this code, or subtracts it if negative. */
  private static final int ZERO = 0x14;

  private static final int POSITIVE_BIG = 0x1d;
  private static final int FLOAT = 0x20;
  private static final int DOUBLE = 0x21;
  private static final int FALSE = 0x26;
  private static final int TRUE = 0x27;
  private static final int UUID_CODE = 0x30;
  private static final int ESCAPE = 0xff;

  private static final int MAX_INTEGER_BYTES = 0xff;

  /** Limits nesting, so that decoding arbitrary bytes cannot overflow the stack. */
  private static final int MAX_DEPTH = 100;

  private TupleCodec() {}

  static byte[] encode(List<@Nullable Object> elements) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    elements.forEach(element -> write(out, element, 0));
    return out.toByteArray();
  }

  private static void write(ByteArrayOutputStream out, @Nullable Object element, int depth) {
    if (element == null) {
      out.write(NULL);
      if (depth > 0) {
        out.write(ESCAPE);
      }
    } else if (element instanceof Bytes bytes) {
      writeEscaped(out, BYTES, bytes.array());
    } else if (element instanceof String string) {
      writeEscaped(out, STRING, StrictUtf8.encode(string));
    } else if (element instanceof Tuple nested) {
      checkDepth(depth);
      out.write(NESTED);
      nested.elements().forEach(inner -> write(out, inner, depth + 1));
      out.write(NULL);
    } else if (element instanceof Long number) {
      writeInteger(out, BigInteger.valueOf(number));
    } else if (element instanceof BigInteger number) {
      writeInteger(out, number);
    } else if (element instanceof Float number) {
      int bits = Float.floatToRawIntBits(number);
      out.write(FLOAT);
      out.writeBytes(Ints.toByteArray(bits < 0 ? ~bits : bits ^ Integer.MIN_VALUE));
    } else if (element instanceof Double number) {
      long bits = Double.doubleToRawLongBits(number);
      out.write(DOUBLE);
      out.writeBytes(Longs.toByteArray(bits < 0 ? ~bits : bits ^ Long.MIN_VALUE));
    } else if (element instanceof Boolean flag) {
      out.write(flag ? TRUE : FALSE);
    } else if (element instanceof UUID id) {
      out.write(UUID_CODE);
      out.writeBytes(Longs.toByteArray(id.getMostSignificantBits()));
      out.writeBytes(Longs.toByteArray(id.getLeastSignificantBits()));
    } else {
      throw new IllegalArgumentException(
          "a tuple cannot hold a "
              + element.getClass().getName()
              + "; use a string, number, boolean, UUID, Bytes or Tuple");
    }
  }

  private static void checkDepth(int depth) {
    if (depth == MAX_DEPTH) {
      throw new IllegalArgumentException("tuples are nested more than " + MAX_DEPTH + " deep");
    }
  }

  private static void writeEscaped(ByteArrayOutputStream out, int code, byte[] bytes) {
    out.write(code);
    int from = 0;
    for (int i = 0; i < bytes.length; i++) {
      if (bytes[i] == NULL) {
        out.write(bytes, from, i + 1 - from);
        out.write(ESCAPE);
        from = i + 1;
      }
    }
    out.write(bytes, from, bytes.length - from);
    out.write(NULL);
  }

  /** Writes the magnitude in as few bytes as possible, inverted if the number is negative. */
  private static void writeInteger(ByteArrayOutputStream out, BigInteger number) {
    BigInteger magnitude = number.abs();
    int length = (magnitude.bitLength() + Byte.SIZE - 1) / Byte.SIZE;
    int mask = number.signum() < 0 ? 0xff : 0;
    if (length > MAX_INTEGER_BYTES) {
      throw new IllegalArgumentException("an integer in a tuple has at most 255 bytes");
    } else if (length > Long.BYTES) {
      out.write(number.signum() < 0 ? NEGATIVE_BIG : POSITIVE_BIG);
      out.write(length ^ mask);
    } else {
      out.write(ZERO + number.signum() * length);
    }
    byte[] bytes = magnitude.toByteArray();
    for (int i = bytes.length - length; i < bytes.length; i++) {
      out.write(bytes[i] ^ mask);
    }
  }

  static Tuple decode(byte[] packed) {
    ByteBuffer in = ByteBuffer.wrap(packed);
    List<@Nullable Object> elements = new ArrayList<>();
    try {
      while (in.hasRemaining()) {
        elements.add(read(in, 0));
      }
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("not a tuple: the last element is incomplete", e);
    }
    return new Tuple(elements);
  }

  private static @Nullable Object read(ByteBuffer in, int depth) {
    int code = Byte.toUnsignedInt(in.get());
    if (code >= NEGATIVE_BIG && code <= POSITIVE_BIG) {
      return Tuple.normalize(readInteger(in, code));
    }
    return switch (code) {
      case NULL -> {
        if (depth > 0) {
          in.get(); // Skip the escape byte.
        }
        yield null;
      }
      case BYTES -> Bytes.wrap(readEscaped(in));
      case STRING -> readString(in);
      case NESTED -> readNested(in, depth);
      case FLOAT -> {
        int bits = in.getInt();
        yield Float.intBitsToFloat(bits < 0 ? bits ^ Integer.MIN_VALUE : ~bits);
      }
      case DOUBLE -> {
        long bits = in.getLong();
        yield Double.longBitsToDouble(bits < 0 ? bits ^ Long.MIN_VALUE : ~bits);
      }
      case FALSE -> false;
      case TRUE -> true;
      case UUID_CODE -> new UUID(in.getLong(), in.getLong());
      default ->
          throw new IllegalArgumentException(
              "not a tuple: unsupported type code 0x"
                  + Integer.toHexString(code)
                  + " at offset "
                  + (in.position() - 1));
    };
  }

  /** Consumes the next byte if it is a zero that is not escaped. */
  private static boolean consumeTerminator(ByteBuffer in) {
    if (in.get() == NULL && (!in.hasRemaining() || in.get(in.position()) != (byte) ESCAPE)) {
      return true;
    }
    in.position(in.position() - 1);
    return false;
  }

  private static byte[] readEscaped(ByteBuffer in) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int from = in.position();
    while (!consumeTerminator(in)) {
      if (in.get() == NULL) {
        out.write(in.array(), from, in.position() - from);
        in.get(); // Skip the escape byte.
        from = in.position();
      }
    }
    out.write(in.array(), from, in.position() - 1 - from);
    return out.toByteArray();
  }

  private static String readString(ByteBuffer in) {
    byte[] bytes = readEscaped(in);
    if (!Utf8.isWellFormed(bytes)) {
      throw new IllegalArgumentException("not a tuple: a string is not valid UTF-8");
    }
    return new String(bytes, UTF_8);
  }

  private static Tuple readNested(ByteBuffer in, int depth) {
    checkDepth(depth);
    List<@Nullable Object> elements = new ArrayList<>();
    while (!consumeTerminator(in)) {
      elements.add(read(in, depth + 1));
    }
    return new Tuple(elements);
  }

  private static BigInteger readInteger(ByteBuffer in, int code) {
    int mask = code < ZERO ? 0xff : 0;
    boolean big = code == NEGATIVE_BIG || code == POSITIVE_BIG;
    byte[] magnitude = new byte[big ? Byte.toUnsignedInt(in.get()) ^ mask : Math.abs(code - ZERO)];
    for (int i = 0; i < magnitude.length; i++) {
      magnitude[i] = (byte) (in.get() ^ mask);
    }
    return new BigInteger(code < ZERO ? -1 : 1, magnitude);
  }
}
