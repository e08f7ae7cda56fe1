package io.rutile.coprocessor.type;

import static io.rutile.coprocessor.type.Decimal.MAX_DIGITS;
import static io.rutile.coprocessor.type.Decimal.MAX_FRACTION;
import static io.rutile.coprocessor.type.Decimal.MAX_WORDS;
import static io.rutile.coprocessor.type.Decimal.WORD_BASE;
import static io.rutile.coprocessor.type.Decimal.WORD_DIGITS;
import static io.rutile.coprocessor.type.Decimal.ZERO;
import static io.rutile.coprocessor.type.Decimal.wordsOf;

import io.rutile.coprocessor.type.Decimal.Outcome;
import io.rutile.coprocessor.type.Decimal.Rounding;
import java.math.BigInteger;
import java.util.Arrays;

/**
 * Arithmetic on decimals of any length, stored as nine-digit words. It follows MySQL's rule that a
 * result has at most nine words: first its integer words, then as many fraction words as fit. That
 * rule determines which digits a long result loses, and how many digits later results reserve.
 */
final class DecimalWords {
  private static final BigInteger BASE = BigInteger.valueOf(WORD_BASE);

  /** The maximum number of fractional digits of a product. */
  private static final int MAX_PRODUCT_FRACTION = 31;

  private DecimalWords() {}

  /** How the words of a result are shared between its integer digits and its fraction. */
  private record WordLayout(int integer, int fraction, Outcome outcome) {
    static WordLayout of(int integer, int fraction) {
      if (integer + fraction <= MAX_WORDS) {
        return new WordLayout(integer, fraction, Outcome.EXACT);
      }
      return integer > MAX_WORDS
          ? new WordLayout(MAX_WORDS, 0, Outcome.OVERFLOWED)
          : new WordLayout(integer, MAX_WORDS - integer, Outcome.TRUNCATED);
    }

    int size() {
      return integer + fraction;
    }

    int fractionDigits(int requestedDigits) {
      return outcome == Outcome.EXACT
          ? requestedDigits
          : Math.min(requestedDigits, fraction * WORD_DIGITS);
    }
  }

  /** Creates an integer from a sign and an unsigned magnitude. */
  static Decimal ofMagnitude(boolean negative, long magnitude) {
    int[] words = new int[3];
    long remainder = magnitude;
    for (int i = 2; i >= 0; i--) {
      words[i] = (int) Long.remainderUnsigned(remainder, WORD_BASE);
      remainder = Long.divideUnsigned(remainder, WORD_BASE);
    }
    int first = words[0] != 0 ? 0 : words[1] != 0 ? 1 : 2;
    return Decimal.ofWords(
        negative,
        Arrays.copyOfRange(words, first, 3),
        (3 - first) * WORD_DIGITS,
        0,
        0,
        Outcome.EXACT);
  }

  /**
   * Creates {@code unscaled / 10^scale} with the given digit counts, which must be large enough.
   */
  static Decimal ofBig(
      boolean negative,
      BigInteger unscaled,
      int scale,
      int integerDigits,
      int fractionDigits,
      Outcome outcome) {
    int fractionWords = wordsOf(fractionDigits);
    int[] words = new int[wordsOf(integerDigits) + fractionWords];
    fill(words, unscaled.multiply(BigInteger.TEN.pow(fractionWords * WORD_DIGITS - scale)));
    return Decimal.ofWords(negative, words, integerDigits, fractionDigits, fractionDigits, outcome);
  }

  /** The unscaled value, or -1 if it has too many digits for {@link Decimal#ofShort}. */
  static long toShort(int[] words, int integerDigits, int fractionDigits) {
    if (fractionDigits > Decimal.SHORT_DIGITS) {
      return -1;
    }
    int whole = wordsOf(integerDigits) + fractionDigits / WORD_DIGITS;
    long value = 0;
    for (int i = 0; i < whole; i++) {
      if (value >= WORD_BASE) {
        return -1;
      }
      value = value * WORD_BASE + words[i];
    }
    int remainder = fractionDigits % WORD_DIGITS;
    if (remainder > 0) {
      int unit = (int) Decimal.powerOfTen(WORD_DIGITS - remainder);
      if (value >= Decimal.powerOfTen(Decimal.SHORT_DIGITS - remainder)
          || words[whole] % unit != 0) {
        return -1;
      }
      value = value * Decimal.powerOfTen(remainder) + words[whole] / unit;
    }
    return value;
  }

  private static void fill(int[] words, BigInteger magnitude) {
    BigInteger remainder = magnitude;
    for (int i = words.length - 1; i >= 0 && remainder.signum() != 0; i--) {
      BigInteger[] parts = remainder.divideAndRemainder(BASE);
      words[i] = parts[1].intValue();
      remainder = parts[0];
    }
  }

  /** All words as one integer. */
  static BigInteger toBig(int[] words) {
    BigInteger value = BigInteger.ZERO;
    for (int i = 0; i < words.length; i += 2) {
      boolean pair = i + 1 < words.length;
      long next = pair ? (long) words[i] * WORD_BASE + words[i + 1] : words[i];
      value = value.multiply(pair ? BASE.multiply(BASE) : BASE).add(BigInteger.valueOf(next));
    }
    return value;
  }

  /** The index of the first nonzero word, or the length if all words are zero. */
  private static int firstNonZeroIndex(int[] words) {
    int i = 0;
    while (i < words.length && words[i] == 0) {
      i++;
    }
    return i;
  }

  /** The number of digits from the first nonzero digit to the end of word {@code end - 1}. */
  static int significantDigits(int[] words, int end) {
    int first = firstNonZeroIndex(words);
    return first >= end ? 0 : (end - first - 1) * WORD_DIGITS + Decimal.digitsOf(words[first]);
  }

  /** The word at an index relative to the point: 0 is the first fraction word. */
  private static int wordAt(int[] words, int integerWords, int position) {
    int i = integerWords + position;
    return i >= 0 && i < words.length ? words[i] : 0;
  }

  static int compareMagnitudes(Decimal left, Decimal right) {
    int[] l = left.words();
    int[] r = right.words();
    int leftIntWords = wordsOf(left.integerDigits());
    int rightIntWords = wordsOf(right.integerDigits());
    int end = Math.max(l.length - leftIntWords, r.length - rightIntWords);
    for (int position = -Math.max(leftIntWords, rightIntWords); position < end; position++) {
      int order =
          Integer.compare(wordAt(l, leftIntWords, position), wordAt(r, rightIntWords, position));
      if (order != 0) {
        return order;
      }
    }
    return 0;
  }

  /** The sum of the magnitudes, with the sign of the left operand. */
  static Decimal add(Decimal left, Decimal right) {
    int[] l = left.words();
    int[] r = right.words();
    int leftIntWords = wordsOf(left.integerDigits());
    int rightIntWords = wordsOf(right.integerDigits());
    int first =
        (leftIntWords >= rightIntWords ? wordAt(l, 0, 0) : 0)
            + (rightIntWords >= leftIntWords ? wordAt(r, 0, 0) : 0);
    WordLayout layout =
        WordLayout.of(
            Math.max(leftIntWords, rightIntWords) + (first >= WORD_BASE - 1 ? 1 : 0),
            Math.max(l.length - leftIntWords, r.length - rightIntWords));
    if (layout.outcome == Outcome.OVERFLOWED) {
      return Decimal.limit(false, MAX_DIGITS, 0).withOutcome(Outcome.OVERFLOWED);
    }
    int[] sum = new int[layout.size()];
    int carry = 0;
    for (int i = sum.length - 1; i >= 0; i--) {
      int position = i - layout.integer;
      int word = wordAt(l, leftIntWords, position) + wordAt(r, rightIntWords, position) + carry;
      carry = word >= WORD_BASE ? 1 : 0;
      sum[i] = word - carry * WORD_BASE;
    }
    int fraction = layout.fractionDigits(Math.max(left.fractionDigits(), right.fractionDigits()));
    return Decimal.ofWords(
        left.isNegative(), sum, layout.integer * WORD_DIGITS, fraction, fraction, layout.outcome);
  }

  /** The difference of the magnitudes, negated if the left operand is negative. */
  static Decimal subtract(Decimal left, Decimal right) {
    int order = compareMagnitudes(left, right);
    if (order == 0) {
      return ZERO;
    }
    Decimal larger = order > 0 ? left : right;
    int[] largerWords = larger.words();
    int[] smallerWords = (order > 0 ? right : left).words();
    int largerIntWords = wordsOf(larger.integerDigits());
    int smallerIntWords = wordsOf((order > 0 ? right : left).integerDigits());
    WordLayout layout =
        WordLayout.of(
            Math.max(0, largerIntWords - firstNonZeroIndex(largerWords)),
            Math.max(largerWords.length - largerIntWords, smallerWords.length - smallerIntWords));
    int[] difference = new int[layout.size()];
    int borrow = 0;
    for (int i = difference.length - 1; i >= 0; i--) {
      int position = i - layout.integer;
      int word =
          wordAt(largerWords, largerIntWords, position)
              - wordAt(smallerWords, smallerIntWords, position)
              - borrow;
      borrow = word < 0 ? 1 : 0;
      difference[i] = word + borrow * WORD_BASE;
    }
    int fraction = layout.fractionDigits(Math.max(left.fractionDigits(), right.fractionDigits()));
    return Decimal.ofWords(
        left.isNegative() == order > 0,
        difference,
        layout.integer * WORD_DIGITS,
        fraction,
        fraction,
        layout.outcome);
  }

  static Decimal multiply(Decimal left, Decimal right) {
    int[] l = left.words();
    int[] r = right.words();
    int leftFracWords = wordsOf(left.fractionDigits());
    int rightFracWords = wordsOf(right.fractionDigits());
    WordLayout layout =
        WordLayout.of(
            wordsOf(left.integerDigits() + right.integerDigits()), leftFracWords + rightFracWords);
    int resultFraction = Math.min(left.resultFraction() + right.resultFraction(), MAX_FRACTION);
    int digits =
        layout.fractionDigits(
            Math.min(left.fractionDigits() + right.fractionDigits(), MAX_PRODUCT_FRACTION));
    if (layout.outcome == Outcome.OVERFLOWED) {
      return Decimal.limit(left.isNegative() != right.isNegative(), MAX_DIGITS, 0)
          .withOutcome(Outcome.OVERFLOWED);
    }
    // Drop the words that the result has no room for from both operands before multiplying.
    int excess = leftFracWords + rightFracWords - layout.fraction;
    int lEnd = l.length - (leftFracWords <= rightFracWords ? excess / 2 : excess - excess / 2);
    int rEnd = r.length - (leftFracWords <= rightFracWords ? excess - excess / 2 : excess / 2);
    int[] product = new int[layout.size()];
    for (int i = lEnd - 1; i >= 0; i--) {
      long carry = 0;
      int to = product.length - (lEnd - i);
      for (int j = rEnd - 1; j >= 0 || carry > 0; j--) {
        if (to < 0) {
          break;
        }
        long word = product[to] + carry + (j >= 0 ? (long) l[i] * r[j] : 0);
        product[to--] = (int) (word % WORD_BASE);
        carry = word / WORD_BASE;
      }
    }
    boolean negative = left.isNegative() != right.isNegative();
    int first = firstNonZeroIndex(product);
    if (negative && first == product.length) {
      return ZERO.withOutcome(layout.outcome);
    }
    int dropped = Math.max(0, Math.min(first, layout.integer - 1));
    int end = layout.integer + wordsOf(digits);
    return Decimal.ofWords(
            negative,
            Arrays.copyOfRange(product, dropped, end),
            (layout.integer - dropped) * WORD_DIGITS,
            digits,
            digits,
            layout.outcome)
        .withResultFraction(resultFraction);
  }

  /** The magnitude of a division's operand. {@code first} is its first nonzero word. */
  private record Operand(int[] words, int first, int integerDigits, int fractionWords) {
    static Operand of(Decimal decimal) {
      int[] words = decimal.words();
      int fractionWords = wordsOf(decimal.fractionDigits());
      return new Operand(
          words,
          words[firstNonZeroIndex(words)],
          significantDigits(words, words.length) - fractionWords * WORD_DIGITS,
          fractionWords);
    }

    BigInteger value() {
      return toBig(words);
    }

    /** The number of unused digits in the last word of the fraction. */
    int unusedFractionDigits(Decimal decimal) {
      return fractionWords * WORD_DIGITS - decimal.fractionDigits();
    }

    /** The quotient's integer digits, accurate to whole words; negative for leading zeros. */
    int quotientDigits(Operand divisor) {
      return integerDigits - divisor.integerDigits + (first >= divisor.first ? 1 : 0);
    }

    /**
     * The integer digits that a remainder reserves. Long division consumes the dividend's words one
     * by one, but the last consumed word still counts if it is nonzero at the end.
     */
    int remainderDigits(Operand divisor, BigInteger remainder, int remainderWords) {
      int used = wordsOf(Math.max(0, quotientDigits(divisor))) + (first < divisor.first ? 1 : 0);
      int position = wordsOf(integerDigits + fractionWords * WORD_DIGITS) - fractionWords - used;
      if (used > 0 && remainder.compareTo(BASE.pow(Math.max(0, position + remainderWords))) >= 0) {
        used--;
      }
      return wordsOf(Math.max(0, integerDigits - used * WORD_DIGITS)) * WORD_DIGITS;
    }
  }

  /** Returns the quotient. The divisor must not be zero. */
  static Decimal divide(Decimal left, Decimal right, int increment) {
    int resultFraction = Math.min(left.resultFraction() + increment, MAX_FRACTION);
    if (left.isZero()) {
      return zero(resultFraction);
    }
    Operand l = Operand.of(left);
    Operand r = Operand.of(right);
    int extraDigits =
        Math.max(0, increment - l.unusedFractionDigits(left) - r.unusedFractionDigits(right));
    int integerWords = wordsOf(Math.max(0, l.quotientDigits(r)));
    int fractionWords = l.fractionWords + r.fractionWords + wordsOf(extraDigits);
    WordLayout layout = WordLayout.of(integerWords, fractionWords);
    int[] quotient = new int[layout.size()];
    if (layout.outcome != Outcome.EXACT
        || !divideShort(left, right, layout.fraction * WORD_DIGITS, quotient)) {
      int shift =
          layout.fraction + r.fractionWords - l.fractionWords - (integerWords - layout.integer);
      BigInteger dividend = l.value().multiply(BASE.pow(Math.max(shift, 0)));
      fill(quotient, dividend.divide(r.value().multiply(BASE.pow(Math.max(-shift, 0)))));
    }
    return Decimal.ofWords(
        left.isNegative() != right.isNegative(),
        quotient,
        layout.integer * WORD_DIGITS,
        layout.fraction * WORD_DIGITS,
        resultFraction,
        layout.outcome);
  }

  /**
   * Writes the quotient's digits, nine at a time. Returns false if a step would overflow a long.
   *
   * @param fraction the number of fractional digits
   */
  private static boolean divideShort(Decimal left, Decimal right, int fraction, int[] quotient) {
    long divisor = Math.abs(right.shortValue());
    int digits = fraction + right.fractionDigits() - left.fractionDigits();
    int words = digits / WORD_DIGITS;
    if (!left.isShort()
        || !right.isShort()
        || divisor > Long.MAX_VALUE / WORD_BASE
        || words > quotient.length) {
      return false;
    }
    long whole = Math.abs(left.shortValue()) / divisor;
    if (whole >= WORD_BASE) {
      return false;
    }
    long unit = Decimal.powerOfTen(digits % WORD_DIGITS);
    long remainder = Math.abs(left.shortValue()) % divisor * unit;
    whole = whole * unit + remainder / divisor;
    for (int i = quotient.length - words; i < quotient.length; i++) {
      remainder = remainder % divisor * WORD_BASE;
      quotient[i] = (int) (remainder / divisor);
    }
    for (int i = quotient.length - words - 1; i >= 0; i--) {
      quotient[i] = (int) (whole % WORD_BASE);
      whole /= WORD_BASE;
    }
    return true;
  }

  /** Returns the remainder. The divisor must not be zero. */
  static Decimal remainder(Decimal left, Decimal right) {
    int resultFraction = Math.max(left.resultFraction(), right.resultFraction());
    if (left.isZero()) {
      return zero(resultFraction);
    }
    Operand l = Operand.of(left);
    Operand r = Operand.of(right);
    int fractionWords = Math.max(l.fractionWords, r.fractionWords);
    BigInteger remainder =
        l.value()
            .multiply(BASE.pow(fractionWords - l.fractionWords))
            .mod(r.value().multiply(BASE.pow(fractionWords - r.fractionWords)));
    int integerDigits =
        Math.min(l.remainderDigits(r, remainder, fractionWords), right.integerDigits());
    if (integerDigits + fractionWords == 0) {
      return ZERO.withResultFraction(resultFraction);
    }
    WordLayout layout = WordLayout.of(wordsOf(integerDigits), fractionWords);
    int[] words = new int[wordsOf(integerDigits) + fractionWords];
    fill(words, remainder);
    int digits = layout.fractionDigits(Math.max(left.fractionDigits(), right.fractionDigits()));
    return Decimal.ofWords(
        left.isNegative(),
        Arrays.copyOf(words, layout.size()),
        integerDigits,
        digits,
        resultFraction,
        layout.outcome);
  }

  private static Decimal zero(int fraction) {
    return Decimal.ofWords(false, new int[wordsOf(fraction)], 0, fraction, fraction, Outcome.EXACT);
  }

  static Decimal round(Decimal value, int requestedDigits, Rounding rounding) {
    int[] words = Arrays.copyOf(value.words(), MAX_WORDS + 1);
    int integerWords = wordsOf(value.integerDigits());
    int fractionWords = wordsOf(value.fractionDigits());
    int digits = Math.min(requestedDigits, MAX_FRACTION);
    int keptWords = digits > 0 ? wordsOf(digits) : (digits + 1) / WORD_DIGITS;
    Outcome outcome = Outcome.EXACT;
    if (integerWords + keptWords > MAX_WORDS) {
      keptWords = MAX_WORDS - integerWords;
      digits = keptWords * WORD_DIGITS;
      outcome = Outcome.TRUNCATED;
    } else if (value.integerDigits() + digits < 0) {
      return ZERO;
    }
    int reserved = integerWords * WORD_DIGITS;
    if (digits >= value.fractionDigits()) {
      return Decimal.ofWords(
          value.isNegative(),
          Arrays.copyOf(words, integerWords + keptWords),
          reserved,
          digits,
          digits,
          outcome);
    }
    int last = integerWords + keptWords - 1;
    if (digits == keptWords * WORD_DIGITS) {
      boolean up =
          switch (rounding) {
            case HALF_UP -> words[last + 1] >= WORD_BASE / 2;
            case DOWN -> false;
            case UP -> hasDigits(words, last + 1, integerWords + fractionWords);
          };
      if (up && last >= 0) {
        words[last]++;
      } else if (up) {
        return Decimal.ofShort(value.signum(), 1, 0, 0);
      } else if (last < 0) {
        return ZERO;
      }
    } else {
      int unit = (int) Decimal.powerOfTen(keptWords * WORD_DIGITS - digits - 1);
      int shifted = words[last] / unit;
      int digit = shifted % 10;
      boolean up =
          switch (rounding) {
            case HALF_UP -> digit >= 5;
            case DOWN -> false;
            case UP -> digit > 0;
          };
      words[last] = unit * (shifted - digit + (up ? 10 : 0));
    }
    Arrays.fill(words, last + 1, words.length, 0);
    int fraction = Math.max(0, digits);
    for (int i = last; i >= 0 && words[i] == WORD_BASE; i--) {
      words[i] = 0;
      if (i > 0) {
        words[i - 1]++;
      } else {
        return carryIntoNewWord(value, integerWords, keptWords, digits);
      }
    }
    int size = integerWords + Math.max(0, keptWords);
    boolean zero = !hasDigits(words, 0, size);
    if (zero) {
      return Decimal.ofWords(
          false, new int[1 + wordsOf(fraction)], 1, fraction, fraction, Outcome.EXACT);
    }
    return Decimal.ofWords(
        value.isNegative(), Arrays.copyOf(words, size), reserved, fraction, fraction, outcome);
  }

  /** Prepends a 1 after rounding up has carried out of every word. */
  private static Decimal carryIntoNewWord(
      Decimal value, int integerWords, int keptWords, int digits) {
    Outcome outcome = Outcome.EXACT;
    int fraction = Math.max(0, digits);
    if (integerWords + keptWords >= MAX_WORDS) {
      fraction = Math.max(0, (keptWords - 1) * WORD_DIGITS);
      outcome = integerWords == MAX_WORDS ? Outcome.OVERFLOWED : Outcome.TRUNCATED;
    }
    int integerDigits = Math.min(integerWords * WORD_DIGITS + 1, MAX_DIGITS);
    int[] words = new int[wordsOf(integerDigits) + wordsOf(fraction)];
    words[0] = 1;
    return Decimal.ofWords(value.isNegative(), words, integerDigits, fraction, fraction, outcome);
  }

  static boolean hasDigits(int[] words, int from, int to) {
    for (int i = from; i < to; i++) {
      if (words[i] != 0) {
        return true;
      }
    }
    return false;
  }
}
