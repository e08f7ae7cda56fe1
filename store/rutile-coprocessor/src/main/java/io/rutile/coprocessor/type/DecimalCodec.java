package io.rutile.coprocessor.type;

import static io.rutile.coprocessor.type.Decimal.MAX_WORDS;
import static io.rutile.coprocessor.type.Decimal.WORD_BASE;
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
 * digits, with four bytes per nine digits and fewer for a partial group. The first bit is inverted,
 * and for negative values all the others too, so that the values of one column sort as bytes.
 *
 * <p>Chunks use MySQL's 40-byte struct: integer digits, fraction digits, result fraction, a
 * negative flag, and nine little-endian words.
 */
public final class DecimalCodec {
  /** Bytes of a decimal in a chunk. */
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
    int at = out.size() + 2;
    out.writeByte(precision)
        .writeByte(fraction)
        .write(ZEROS, 0, digitBytes(integer) + digitBytes(fraction));
    byte[] bytes = out.array();
    int first = at;
    int mask = value.isNegative() ? -1 : 0;
    int[] words = value.words();
    int next = wordsOf(value.integerDigits()) - wordsOf(integer);
    for (int left = precision; left > 0; ) {
      boolean whole = left > fraction;
      int digits = whole ? (left - fraction - 1) % WORD_DIGITS + 1 : Math.min(left, WORD_DIGITS);
      // A value without integer digits has no word for the zero that is written in their place.
      int word = next >= 0 && next < words.length ? words[next] : 0;
      int group = whole ? word : word / (int) Decimal.power(WORD_DIGITS - digits);
      int length = GROUP_BYTES[digits];
      for (int i = length - 1; i >= 0; i--) {
        bytes[at++] = (byte) ((group ^ mask) >>> (i * Byte.SIZE));
      }
      next++;
      left -= digits;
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
    int at = in.position();
    in.skip(length - 2);
    int mask = bytes[at] < 0 ? 0 : -1;
    int flip = 0x80;
    long value = 0;
    int[] words = precision > Decimal.SHORT_DIGITS ? new int[MAX_WORDS] : NO_WORDS;
    int next = 0;
    int kept = integer;
    for (int left = precision; left > 0; ) {
      boolean whole = left > fraction;
      int digits = whole ? (left - fraction - 1) % WORD_DIGITS + 1 : Math.min(left, WORD_DIGITS);
      int word = readWord(bytes, at, GROUP_BYTES[digits], flip, mask);
      check(word, Decimal.power(digits));
      at += GROUP_BYTES[digits];
      flip = 0;
      left -= digits;
      if (whole && word == 0 && kept == left + digits - fraction) {
        kept -= digits;
        continue;
      }
      value = value * Decimal.power(digits) + word;
      if (words.length > 0) {
        words[next++] = whole ? word : word * (int) Decimal.power(WORD_DIGITS - digits);
      }
    }
    if (kept + fraction == 0) {
      return Decimal.ZERO;
    }
    return words.length == 0
        ? Decimal.ofShort(mask == 0 ? value : -value, kept, fraction, fraction)
        : Decimal.ofWords(mask != 0, words, kept, fraction, fraction, Outcome.EXACT);
  }

  private static int readWord(byte[] bytes, int at, int length, int flip, int mask) {
    int first = (byte) (bytes[at] ^ flip);
    int word =
        switch (length) {
          case 1 -> first;
          case 2 -> first << 8 | bytes[at + 1] & 0xFF;
          case 3 -> first << 16 | (bytes[at + 1] & 0xFF) << 8 | bytes[at + 2] & 0xFF;
          default -> Numbers.getInt(bytes, at) ^ flip << 24;
        };
    return word ^ mask;
  }

  private static void check(int word, long limit) {
    if (word < 0 || word >= limit) {
      throw corrupt("a group of digits is out of range");
    }
  }

  /** Writes the chunk encoding. */
  public static void writeChunk(Decimal value, ByteWriter out) {
    int at = out.size();
    out.write(ZEROS, 0, CHUNK_SIZE);
    byte[] bytes = out.array();
    bytes[at] = (byte) value.integerDigits();
    bytes[at + 1] = (byte) value.fractionDigits();
    bytes[at + 2] = (byte) value.resultFraction();
    bytes[at + 3] = (byte) (value.isNegative() ? 1 : 0);
    int[] words = value.words();
    for (int i = 0; i < words.length; i++) {
      LITTLE_ENDIAN.set(bytes, at + Integer.BYTES * (i + 1), words[i]);
    }
  }

  /** Reads the chunk encoding. */
  public static Decimal readChunk(ByteReader in) {
    int integer = in.readUnsignedByte();
    int fraction = in.readUnsignedByte();
    int shown = in.readUnsignedByte();
    boolean negative = in.readByte() != 0;
    int size = wordsOf(integer) + wordsOf(fraction);
    if (size > MAX_WORDS || shown > Decimal.MAX_DIGITS) {
      throw corrupt(
          integer
              + " digits before the decimal point and "
              + fraction
              + " after it are out of range");
    }
    int[] words = new int[size];
    for (int i = 0; i < MAX_WORDS; i++) {
      int word = Integer.reverseBytes(in.readInt());
      if (i < size) {
        check(word, WORD_BASE);
        words[i] = word;
      }
    }
    return Decimal.ofWords(negative, words, integer, fraction, shown, Outcome.EXACT);
  }

  private static CorruptionException corrupt(String why) {
    return new CorruptionException(ErrorCodes.CODEC_IO, "a stored decimal is invalid: " + why);
  }
}
