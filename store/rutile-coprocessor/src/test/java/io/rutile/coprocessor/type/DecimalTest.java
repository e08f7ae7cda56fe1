package io.rutile.coprocessor.type;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.type.Decimal.Outcome;
import io.rutile.coprocessor.type.Decimal.Rounding;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DecimalTest {
  private static final int ROUNDS = 2_000;

  @Seeds(5)
  void calculatesLikeBigDecimal(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      Decimal a = decimal(random, 17);
      Decimal b = random.nextInt(10) == 0 ? a.negate() : decimal(random, 17);
      BigDecimal x = a.toBigDecimal();
      BigDecimal y = b.toBigDecimal();
      assertValue(x.add(y), a.plus(b));
      assertValue(x.subtract(y), a.minus(b));
      assertValue(x.multiply(y), a.times(b));
      assertEquals(Integer.signum(x.compareTo(y)), Integer.signum(a.compareTo(b)));
      if (!b.isZero()) {
        Decimal quotient = a.dividedBy(b, 4);
        int scale = quotient.fractionDigits();
        assertValue(x.divide(y, scale, RoundingMode.DOWN), quotient);
        assertValue(x.remainder(y), a.remainder(b));
      }
      int digits = random.nextInt(12);
      assertValue(x.setScale(digits, RoundingMode.HALF_UP), a.round(digits, Rounding.HALF_UP));
      assertValue(x.setScale(digits, RoundingMode.DOWN), a.round(digits, Rounding.DOWN));
      assertValue(x.setScale(0, RoundingMode.CEILING), a.ceiling());
      assertValue(x.setScale(0, RoundingMode.FLOOR), a.floor());
      assertEquals(x.doubleValue(), a.toDouble());
    }
  }

  /**
   * The fast paths must reserve the same digits as the general ones, since later results differ.
   */
  @Seeds(5)
  void shortAndLongFormsAgree(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      Decimal a = decimal(random, 11);
      Decimal b = random.nextInt(10) == 0 ? a : decimal(random, 11);
      boolean sameSign = a.isNegative() == b.isNegative();
      int displayDigits = Math.max(a.resultFraction(), b.resultFraction());
      Decimal sum = sameSign ? DecimalWords.add(a, b) : DecimalWords.subtract(a, b);
      Decimal difference = sameSign ? DecimalWords.subtract(a, b) : DecimalWords.add(a, b);
      assertSame(sum.withResultFraction(displayDigits), a.plus(b));
      assertSame(difference.withResultFraction(displayDigits), a.minus(b));
      assertSame(DecimalWords.multiply(a, b), a.times(b));
      int digits = random.nextInt(20);
      for (Rounding rounding : Rounding.values()) {
        int scale = rounding == Rounding.UP ? 0 : digits;
        assertSame(DecimalWords.round(a, scale, rounding), a.round(scale, rounding));
      }
    }
  }

  @Seeds(5)
  void roundTripsThroughTextAndBytes(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      Decimal value = decimal(random, 35);
      Decimal parsedBack = Decimal.parse(value.toPlainString());
      assertEquals(value, parsedBack);
      assertEquals(value.hashCode(), parsedBack.hashCode());
      Decimal longer = value.round(25, Rounding.HALF_UP);
      if (longer.equals(value)) {
        assertEquals(longer.hashCode(), value.hashCode());
      }
      ByteWriter out = new ByteWriter();
      DecimalCodec.write(value, out);
      DecimalCodec.writeChunk(value, out);
      ByteReader in = new ByteReader(out.array(), 0, out.size());
      Decimal packed = DecimalCodec.read(in);
      assertEquals(value, packed);
      assertEquals(value.fractionDigits(), packed.fractionDigits());
      assertSame(value, readChunk(in));
    }
  }

  @Seeds(3)
  void corruptBytesAreRejected(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      byte[] input = new byte[random.nextInt(45)];
      random.nextBytes(input);
      if (input.length > 2) {
        input[0] &= 0x3F;
        input[1] &= 0x1F;
      }
      try {
        assertThat(DecimalCodec.read(new ByteReader(input)).toString()).isNotEmpty();
      } catch (CorruptionException expected) {
        // The only failure that a corrupt value may cause.
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, 010080, 0100000000",
    "-1, 01007e, 0100000101000000",
    "0.5, 010185, 000101000065cd1d",
    "-123.456, 06037f84fe37, 030303017b00000000022e1b",
    "0.000000001, 090980000001, 0009090001000000",
    "1000000000, 0a008100000000, 0a00000001000000",
    "100.00, 0502806400, 0302020064000000",
    "-146100.330766619345, 120c7dc54bec48e6e4fea6, 060c0c01b43a02001b19b71340489014",
    "-99999999999999999999.9999999999,"
        + " 1e0a1cc4653600c4653600c4653600f6,"
        + " 140a0a0163000000ffc99a3bffc99a3bffc99a3b00e9a435",
    "99999999999999999999999999999999999.999999999999999999999999999999,"
        + " 411e85f5e0ff3b9ac9ff3b9ac9ff3b9ac9ff3b9ac9ff3b9ac9ff3b9ac9ff03e7,"
        + " 231e1e00ffe0f505ffc99a3bffc99a3bffc99a3bffc99a3bffc99a3bffc99a3bc0878b3b",
  })
  void encodesLikeTidb(String text, String packed, String chunk) {
    ByteWriter out = new ByteWriter();
    DecimalCodec.write(Decimal.parse(text), out);
    assertEquals(packed, HexFormat.of().formatHex(out.toByteArray()));
    byte[] stored = out.toByteArray();
    out.clear();
    DecimalCodec.writeChunk(DecimalCodec.read(new ByteReader(stored)), out);
    String zeros = "0".repeat(DecimalCodec.CHUNK_SIZE * 2 - chunk.length());
    String expected = text.equals("0") ? "0100000000" : chunk;
    assertEquals(expected + zeros, HexFormat.of().formatHex(out.toByteArray()));
  }

  @ParameterizedTest
  @CsvSource({
    "' 12.50 ', 12.50, EXACT",
    "-.5, -0.5, EXACT",
    "+7., 7, EXACT",
    "1.5e3, 1500, EXACT",
    "1.5E-3x, 0.0015, EXACT",
    "12abc, 12, TRUNCATED",
    "1e-200, 0, TRUNCATED",
    "-0.00, 0.00, EXACT",
  })
  void readsText(String text, String value, Outcome outcome) {
    Decimal parsed = Decimal.parse(text);
    assertEquals(value, parsed.toString());
    assertEquals(outcome, parsed.outcome());
  }

  @Test
  void rejectsNonNumericText() {
    for (String text : new String[] {"", " ", "-", ".", "e5", "abc", "1e99999999999999999999"}) {
      assertThrows(NumberFormatException.class, () -> Decimal.parse(text), text);
    }
    assertEquals(Outcome.OVERFLOWED, Decimal.parse("1e81").outcome());
    assertEquals(Outcome.EXACT, Decimal.parse("1e80").outcome());
  }

  @Test
  void convertsIntegersAndDoubles() {
    for (long value : new long[] {0, -1, 999999999, 1000000000, Long.MAX_VALUE, Long.MIN_VALUE}) {
      assertEquals(Long.toString(value), Decimal.of(value).toString());
      assertEquals(value, Decimal.of(value).toLong());
      assertEquals(Long.toUnsignedString(value), Decimal.ofUnsigned(value).toString());
      assertEquals(value, Decimal.ofUnsigned(value).toUnsignedLong());
    }
    assertEquals(Long.MAX_VALUE, Decimal.parse("9223372036854775808").toLong());
    assertEquals("0.1", Decimal.of(0.1).toString());
    assertEquals(Outcome.OVERFLOWED, Decimal.of(1e81).outcome());
  }

  private static void assertValue(BigDecimal expected, Decimal actual) {
    assertEquals(0, expected.compareTo(actual.toBigDecimal()), () -> expected + " " + actual);
    assertEquals(Outcome.EXACT, actual.outcome());
  }

  private static void assertSame(Decimal expected, Decimal actual) {
    assertEquals(describe(expected), describe(actual));
  }

  private static String describe(Decimal value) {
    return value.toPlainString()
        + " integer "
        + value.integerDigits()
        + " fraction "
        + value.fractionDigits()
        + " shown "
        + value.resultFraction();
  }

  /** A value with up to {@code max} integer digits, and up to half as many fractional digits. */
  private static Decimal decimal(SplittableRandom random, int max) {
    int integer = random.nextInt(max + 1);
    int fraction = random.nextInt(max / 2 + 1);
    StringBuilder text = new StringBuilder(random.nextBoolean() ? "-" : "");
    char repeatedDigit = random.nextInt(4) == 0 ? '9' : random.nextInt(8) == 0 ? '0' : 0;
    for (int i = 0; i < integer; i++) {
      text.append(repeatedDigit != 0 ? repeatedDigit : (char) ('0' + random.nextInt(10)));
    }
    text.append(integer == 0 && fraction == 0 ? "0." : ".");
    for (int i = 0; i < fraction; i++) {
      text.append(repeatedDigit != 0 ? repeatedDigit : (char) ('0' + random.nextInt(10)));
    }
    return Decimal.parse(text.toString());
  }

  /** Reads the chunk encoding, as TiDB does. */
  private static Decimal readChunk(ByteReader in) {
    int integer = in.readUnsignedByte();
    int fraction = in.readUnsignedByte();
    int resultFraction = in.readUnsignedByte();
    boolean negative = in.readByte() != 0;
    int[] words = new int[Decimal.MAX_WORDS];
    Arrays.setAll(words, _ -> Integer.reverseBytes(in.readInt()));
    int size = Decimal.wordsOf(integer) + Decimal.wordsOf(fraction);
    return Decimal.ofWords(
        negative,
        Arrays.copyOf(words, size),
        integer,
        fraction,
        resultFraction,
        Decimal.Outcome.EXACT);
  }
}
