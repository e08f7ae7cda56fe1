package io.rutile.coprocessor.type;

import static io.rutile.coprocessor.type.Decimal.MAX_WORDS;
import static io.rutile.coprocessor.type.Decimal.WORD_DIGITS;
import static io.rutile.coprocessor.type.Decimal.wordsOf;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.coprocessor.type.Decimal.Outcome;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The two binary encodings of decimals.
 *
 * <p>Rows, index keys and datums use the packed encoding: a precision byte, a scale byte, and the
 * digits, with four bytes per nine digits and fewer for a partial group. The digits' first bit is
 * inverted, and for a negative value all their bits are inverted again, so that the values of one
 * column sort as bytes.
 *
 * <p>Chunks use MySQL's 40-byte struct: integer digits, fraction digits, result fraction, a
 * negative flag, and nine little-endian words.
 */
public final class DecimalCodec {
  /** The size in bytes of a decimal in a chunk. */
  public static final int CHUNK_SIZE = 4 + MAX_WORDS * Integer.BYTES;

  /** The size of a group, by its number of digits. */
  private static final int[] GROUP_BYTES = {0, 1, 1, 2, 2, 3, 3, 4, 4, 4};

  private static final int[] NO_WORDS = {};
  private static final byte[] ZEROS = new byte[CHUNK_SIZE];
  private static final VarHandle LITTLE_ENDIAN =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  private DecimalCodec() {}

  /** Writes the packed form with as many digits as the value has. */
  public static void write(Decimal value, ByteWriter out) {
    int precision = value.precision();
    int fraction = value.fractionDigits();
    int integer = precision - fraction;
    int pos = out.size() + 2;
    out.writeByte(precision)
        .writeByte(fraction)
        .write(ZEROS, 0, digitBytes(integer) + digitBytes(fraction));
    byte[] bytes = out.array();
    int first = pos;
    int mask = value.isNegative() ? -1 : 0;
    int[] words = value.words();
    int next = wordsOf(value.integerDigits()) - wordsOf(integer);
    for (int remaining = precision; remaining > 0; ) {
      boolean inIntegerPart = remaining > fraction;
      int digits =
          inIntegerPart
              ? (remaining - fraction - 1) % WORD_DIGITS + 1
              : Math.min(remaining, WORD_DIGITS);
      // A value without integer digits has no word for the zero that is written in their place.
      int word = next >= 0 && next < words.length ? words[next] : 0;
      int group = inIntegerPart ? word : word / (int) Decimal.powerOfTen(WORD_DIGITS - digits);
      int length = GROUP_BYTES[digits];
      for (int i = length - 1; i >= 0; i--) {
        bytes[pos++] = (byte) ((group ^ mask) >>> (i * Byte.SIZE));
      }
      next++;
      remaining -= digits;
    }
    bytes[first] ^= (byte) 0x80;
  }

  /** Returns the length of the next packed decimal, without consuming it. */
  public static int packedLength(ByteReader in) {
    if (in.remaining() < 2) {
      throw corrupt("too short");
    }
    int precision = in.array()[in.position()] & 0xFF;
    int fraction = in.array()[in.position() + 1] & 0xFF;
    if (precision < fraction) {
      throw corrupt("precision " + precision + " is less than scale " + fraction);
    }
    return 2 + digitBytes(precision - fraction) + digitBytes(fraction);
  }

  private static int digitBytes(int digits) {
    return digits / WORD_DIGITS * Integer.BYTES + GROUP_BYTES[digits % WORD_DIGITS];
  }

  /** Reads the packed form. */
  public static Decimal read(ByteReader in) {
    int length = packedLength(in);
    int precision = in.readUnsignedByte();
    int fraction = in.readUnsignedByte();
    int integer = precision - fraction;
    if (precision == 0 || wordsOf(integer) + wordsOf(fraction) > MAX_WORDS) {
      throw corrupt("invalid precision " + precision + " and scale " + fraction);
    }
    if (in.remaining() < length - 2) {
      throw corrupt("too short");
    }
    byte[] bytes = in.array();
    int pos = in.position();
    in.skip(length - 2);
    int mask = bytes[pos] < 0 ? 0 : -1;
    int flip = 0x80;
    long value = 0;
    int[] words = precision > Decimal.SHORT_DIGITS ? new int[MAX_WORDS] : NO_WORDS;
    int next = 0;
    int integerDigits = integer;
    for (int remaining = precision; remaining > 0; ) {
      boolean inIntegerPart = remaining > fraction;
      int digits =
          inIntegerPart
              ? (remaining - fraction - 1) % WORD_DIGITS + 1
              : Math.min(remaining, WORD_DIGITS);
      int word = readWord(bytes, pos, GROUP_BYTES[digits], flip, mask);
      checkWord(word, Decimal.powerOfTen(digits));
      pos += GROUP_BYTES[digits];
      flip = 0;
      remaining -= digits;
      if (inIntegerPart && word == 0 && integerDigits == remaining + digits - fraction) {
        integerDigits -= digits;
        continue;
      }
      value = value * Decimal.powerOfTen(digits) + word;
      if (words.length > 0) {
        words[next++] =
            inIntegerPart ? word : word * (int) Decimal.powerOfTen(WORD_DIGITS - digits);
      }
    }
    if (integerDigits + fraction == 0) {
      return Decimal.ZERO;
    }
    return words.length == 0
        ? Decimal.ofShort(mask == 0 ? value : -value, integerDigits, fraction, fraction)
        : Decimal.ofWords(mask != 0, words, integerDigits, fraction, fraction, Outcome.EXACT);
  }

  private static int readWord(byte[] bytes, int pos, int length, int flip, int mask) {
    int first = (byte) (bytes[pos] ^ flip);
    int word =
        switch (length) {
          case 1 -> first;
          case 2 -> first << 8 | bytes[pos + 1] & 0xFF;
          case 3 -> first << 16 | (bytes[pos + 1] & 0xFF) << 8 | bytes[pos + 2] & 0xFF;
          default -> Numbers.getInt(bytes, pos) ^ flip << 24;
        };
    return word ^ mask;
  }

  private static void checkWord(int word, long limit) {
    if (word < 0 || word >= limit) {
      throw corrupt("a group of digits is out of range");
    }
  }

  /** Writes the chunk encoding. */
  public static void writeChunk(Decimal value, ByteWriter out) {
    int pos = out.size();
    out.write(ZEROS, 0, CHUNK_SIZE);
    byte[] bytes = out.array();
    bytes[pos] = (byte) value.integerDigits();
    bytes[pos + 1] = (byte) value.fractionDigits();
    bytes[pos + 2] = (byte) value.resultFraction();
    bytes[pos + 3] = (byte) (value.isNegative() ? 1 : 0);
    int[] words = value.words();
    for (int i = 0; i < words.length; i++) {
      LITTLE_ENDIAN.set(bytes, pos + Integer.BYTES * (i + 1), words[i]);
    }
  }

  private static CorruptionException corrupt(String reason) {
    return new CorruptionException(ErrorCodes.CODEC_IO, "a stored decimal is invalid: " + reason);
  }
}
