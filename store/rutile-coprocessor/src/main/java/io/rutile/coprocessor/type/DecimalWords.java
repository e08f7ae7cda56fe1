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
 * Arithmetic on decimals of any length, under MySQL's rule that a result has nine words: first its
 * integer words, then as many fraction words as fit. That rule determines which digits a long
 * result loses, and how many later results reserve.
 */
final class DecimalWords {
  private static final BigInteger BASE = BigInteger.valueOf(WORD_BASE);

  /** The maximum number of fractional digits of a product. */
  private static final int MAX_PRODUCT_FRACTION = 31;

  private DecimalWords() {}

  /** How the words of a result are shared between its integer digits and its fraction. */
  private record Room(int integer, int fraction, Outcome outcome) {
    static Room of(int integer, int fraction) {
      if (integer + fraction <= MAX_WORDS) {
        return new Room(integer, fraction, Outcome.EXACT);
      }
      return integer > MAX_WORDS
          ? new Room(MAX_WORDS, 0, Outcome.OVERFLOWED)
          : new Room(integer, MAX_WORDS - integer, Outcome.TRUNCATED);
    }

    int size() {
      return integer + fraction;
    }

    int fractionDigits(int wanted) {
      return outcome == Outcome.EXACT ? wanted : Math.min(wanted, fraction * WORD_DIGITS);
    }
  }

  /** Creates an integer from a sign and an unsigned magnitude. */
  static Decimal ofMagnitude(boolean negative, long magnitude) {
    int[] words = new int[3];
    long rest = magnitude;
    for (int i = 2; i >= 0; i--) {
      words[i] = (int) Long.remainderUnsigned(rest, WORD_BASE);
      rest = Long.divideUnsigned(rest, WORD_BASE);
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

  /** The unscaled value, or -1 if it is not short. */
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
    int rest = fractionDigits % WORD_DIGITS;
    if (rest > 0) {
      int unit = (int) Decimal.power(WORD_DIGITS - rest);
      if (value >= Decimal.power(Decimal.SHORT_DIGITS - rest) || words[whole] % unit != 0) {
        return -1;
      }
      value = value * Decimal.power(rest) + words[whole] / unit;
    }
    return value;
  }

  private static void fill(int[] words, BigInteger magnitude) {
    BigInteger rest = magnitude;
    for (int i = words.length - 1; i >= 0 && rest.signum() != 0; i--) {
      BigInteger[] parts = rest.divideAndRemainder(BASE);
      words[i] = parts[1].intValue();
      rest = parts[0];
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

  /** Index of the first word that is not zero; the length if all are. */
  private static int firstIndex(int[] words) {
    int i = 0;
    while (i < words.length && words[i] == 0) {
      i++;
    }
    return i;
  }

  /** Digits from the first that is not zero to the end of word {@code end - 1}. */
  static int significantDigits(int[] words, int end) {
    int first = firstIndex(words);
    return first >= end ? 0 : (end - first - 1) * WORD_DIGITS + Decimal.digitsOf(words[first]);
  }

  /** The word at an index relative to the point: 0 is the first fraction word. */
  private static int wordAt(int[] words, int integerWords, int place) {
    int i = integerWords + place;
    return i >= 0 && i < words.length ? words[i] : 0;
  }

  static int compareMagnitudes(Decimal left, Decimal right) {
    int[] l = left.words();
    int[] r = right.words();
    int li = wordsOf(left.integerDigits());
    int ri = wordsOf(right.integerDigits());
    int end = Math.max(l.length - li, r.length - ri);
    for (int place = -Math.max(li, ri); place < end; place++) {
      int order = Integer.compare(wordAt(l, li, place), wordAt(r, ri, place));
      if (order != 0) {
        return order;
      }
    }
    return 0;
  }

  /** The sum of the magnitudes with the left side's sign. */
  static Decimal add(Decimal left, Decimal right) {
    int[] l = left.words();
    int[] r = right.words();
    int li = wordsOf(left.integerDigits());
    int ri = wordsOf(right.integerDigits());
    int first = (li >= ri ? wordAt(l, 0, 0) : 0) + (ri >= li ? wordAt(r, 0, 0) : 0);
    Room room =
        Room.of(
            Math.max(li, ri) + (first >= WORD_BASE - 1 ? 1 : 0),
            Math.max(l.length - li, r.length - ri));
    if (room.outcome == Outcome.OVERFLOWED) {
      return Decimal.limit(false, MAX_DIGITS, 0).with(Outcome.OVERFLOWED);
    }
    int[] sum = new int[room.size()];
    int carry = 0;
    for (int i = sum.length - 1; i >= 0; i--) {
      int place = i - room.integer;
      int word = wordAt(l, li, place) + wordAt(r, ri, place) + carry;
      carry = word >= WORD_BASE ? 1 : 0;
      sum[i] = word - carry * WORD_BASE;
    }
    int fraction = room.fractionDigits(Math.max(left.fractionDigits(), right.fractionDigits()));
    return Decimal.ofWords(
        left.isNegative(), sum, room.integer * WORD_DIGITS, fraction, fraction, room.outcome);
  }

  /** The difference of the magnitudes, negated when the left side is negative. */
  static Decimal subtract(Decimal left, Decimal right) {
    int order = compareMagnitudes(left, right);
    if (order == 0) {
      return ZERO;
    }
    Decimal larger = order > 0 ? left : right;
    int[] l = larger.words();
    int[] s = (order > 0 ? right : left).words();
    int li = wordsOf(larger.integerDigits());
    int si = wordsOf((order > 0 ? right : left).integerDigits());
    Room room = Room.of(Math.max(0, li - firstIndex(l)), Math.max(l.length - li, s.length - si));
    int[] difference = new int[room.size()];
    int borrow = 0;
    for (int i = difference.length - 1; i >= 0; i--) {
      int place = i - room.integer;
      int word = wordAt(l, li, place) - wordAt(s, si, place) - borrow;
      borrow = word < 0 ? 1 : 0;
      difference[i] = word + borrow * WORD_BASE;
    }
    int fraction = room.fractionDigits(Math.max(left.fractionDigits(), right.fractionDigits()));
    return Decimal.ofWords(
        left.isNegative() == order > 0,
        difference,
        room.integer * WORD_DIGITS,
        fraction,
        fraction,
        room.outcome);
  }

  static Decimal multiply(Decimal left, Decimal right) {
    int[] l = left.words();
    int[] r = right.words();
    int lf = wordsOf(left.fractionDigits());
    int rf = wordsOf(right.fractionDigits());
    Room room = Room.of(wordsOf(left.integerDigits() + right.integerDigits()), lf + rf);
    int shown = Math.min(left.resultFraction() + right.resultFraction(), MAX_FRACTION);
    int digits =
        room.fractionDigits(
            Math.min(left.fractionDigits() + right.fractionDigits(), MAX_PRODUCT_FRACTION));
    if (room.outcome == Outcome.OVERFLOWED) {
      return Decimal.limit(left.isNegative() != right.isNegative(), MAX_DIGITS, 0)
          .with(Outcome.OVERFLOWED);
    }
    // Drop the words that the result has no room for from both operands before multiplying.
    int excess = lf + rf - room.fraction;
    int lEnd = l.length - (lf <= rf ? excess / 2 : excess - excess / 2);
    int rEnd = r.length - (lf <= rf ? excess - excess / 2 : excess / 2);
    int[] product = new int[room.size()];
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
    int first = firstIndex(product);
    if (negative && first == product.length) {
      return ZERO.with(room.outcome);
    }
    int dropped = Math.max(0, Math.min(first, room.integer - 1));
    int end = room.integer + wordsOf(digits);
    return Decimal.ofWords(
            negative,
            Arrays.copyOfRange(product, dropped, end),
            (room.integer - dropped) * WORD_DIGITS,
            digits,
            digits,
            room.outcome)
        .withResultFraction(shown);
  }

  /** A magnitude, with its leading word and that word's position. */
  private record Operand(int[] words, int first, int integerDigits, int fractionWords) {
    static Operand of(Decimal decimal) {
      int[] words = decimal.words();
      int fractionWords = wordsOf(decimal.fractionDigits());
      return new Operand(
          words,
          words[firstIndex(words)],
          significantDigits(words, words.length) - fractionWords * WORD_DIGITS,
          fractionWords);
    }

    BigInteger value() {
      return toBig(words);
    }

    /** Spare digits in the last word of the fraction. */
    int spare(Decimal decimal) {
      return fractionWords * WORD_DIGITS - decimal.fractionDigits();
    }

    /** The quotient's integer digits, accurate to whole words; negative for leading zeros. */
    int quotientDigits(Operand divisor) {
      return integerDigits - divisor.integerDigits + (first >= divisor.first ? 1 : 0);
    }

    /**
     * The integer digits that a remainder reserves. Long division consumes the dividend's words one
     * by one, but the last of them still counts if it is nonzero at the end.
     */
    int remainderDigits(Operand divisor, BigInteger rest, int restWords) {
      int used = wordsOf(Math.max(0, quotientDigits(divisor))) + (first < divisor.first ? 1 : 0);
      int place = wordsOf(integerDigits + fractionWords * WORD_DIGITS) - fractionWords - used;
      if (used > 0 && rest.compareTo(BASE.pow(Math.max(0, place + restWords))) >= 0) {
        used--;
      }
      return wordsOf(Math.max(0, integerDigits - used * WORD_DIGITS)) * WORD_DIGITS;
    }
  }

  /** Returns the quotient. The divisor must not be zero. */
  static Decimal divide(Decimal left, Decimal right, int increment) {
    int shown = Math.min(left.resultFraction() + increment, MAX_FRACTION);
    if (left.isZero()) {
      return zero(shown);
    }
    Operand l = Operand.of(left);
    Operand r = Operand.of(right);
    int more = Math.max(0, increment - l.spare(left) - r.spare(right));
    int integerWords = wordsOf(Math.max(0, l.quotientDigits(r)));
    int fractionWords = l.fractionWords + r.fractionWords + wordsOf(more);
    Room room = Room.of(integerWords, fractionWords);
    int[] quotient = new int[room.size()];
    if (room.outcome != Outcome.EXACT
        || !divideShort(left, right, room.fraction * WORD_DIGITS, quotient)) {
      int shift = room.fraction + r.fractionWords - l.fractionWords - (integerWords - room.integer);
      BigInteger dividend = l.value().multiply(BASE.pow(Math.max(shift, 0)));
      fill(quotient, dividend.divide(r.value().multiply(BASE.pow(Math.max(-shift, 0)))));
    }
    return Decimal.ofWords(
        left.isNegative() != right.isNegative(),
        quotient,
        room.integer * WORD_DIGITS,
        room.fraction * WORD_DIGITS,
        shown,
        room.outcome);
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
    long unit = Decimal.power(digits % WORD_DIGITS);
    long rest = Math.abs(left.shortValue()) % divisor * unit;
    whole = whole * unit + rest / divisor;
    for (int i = quotient.length - words; i < quotient.length; i++) {
      rest = rest % divisor * WORD_BASE;
      quotient[i] = (int) (rest / divisor);
    }
    for (int i = quotient.length - words - 1; i >= 0; i--) {
      quotient[i] = (int) (whole % WORD_BASE);
      whole /= WORD_BASE;
    }
    return true;
  }

  /** Returns the remainder. The divisor must not be zero. */
  static Decimal remainder(Decimal left, Decimal right) {
    int shown = Math.max(left.resultFraction(), right.resultFraction());
    if (left.isZero()) {
      return zero(shown);
    }
    Operand l = Operand.of(left);
    Operand r = Operand.of(right);
    int fractionWords = Math.max(l.fractionWords, r.fractionWords);
    BigInteger rest =
        l.value()
            .multiply(BASE.pow(fractionWords - l.fractionWords))
            .mod(r.value().multiply(BASE.pow(fractionWords - r.fractionWords)));
    int integerDigits = Math.min(l.remainderDigits(r, rest, fractionWords), right.integerDigits());
    if (integerDigits + fractionWords == 0) {
      return ZERO.withResultFraction(shown);
    }
    Room room = Room.of(wordsOf(integerDigits), fractionWords);
    int[] words = new int[wordsOf(integerDigits) + fractionWords];
    fill(words, rest);
    int digits = room.fractionDigits(Math.max(left.fractionDigits(), right.fractionDigits()));
    return Decimal.ofWords(
        left.isNegative(),
        Arrays.copyOf(words, room.size()),
        integerDigits,
        digits,
        shown,
        room.outcome);
  }

  private static Decimal zero(int fraction) {
    return Decimal.ofWords(false, new int[wordsOf(fraction)], 0, fraction, fraction, Outcome.EXACT);
  }

  static Decimal round(Decimal value, int wanted, Rounding rounding) {
    int[] words = Arrays.copyOf(value.words(), MAX_WORDS + 1);
    int integerWords = wordsOf(value.integerDigits());
    int fractionWords = wordsOf(value.fractionDigits());
    int digits = Math.min(wanted, MAX_FRACTION);
    int kept = digits > 0 ? wordsOf(digits) : (digits + 1) / WORD_DIGITS;
    Outcome outcome = Outcome.EXACT;
    if (integerWords + kept > MAX_WORDS) {
      kept = MAX_WORDS - integerWords;
      digits = kept * WORD_DIGITS;
      outcome = Outcome.TRUNCATED;
    } else if (value.integerDigits() + digits < 0) {
      return ZERO;
    }
    int reserved = integerWords * WORD_DIGITS;
    if (digits >= value.fractionDigits()) {
      return Decimal.ofWords(
          value.isNegative(),
          Arrays.copyOf(words, integerWords + kept),
          reserved,
          digits,
          digits,
          outcome);
    }
    int last = integerWords + kept - 1;
    if (digits == kept * WORD_DIGITS) {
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
      int unit = (int) Decimal.power(kept * WORD_DIGITS - digits - 1);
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
        return grown(value, integerWords, kept, digits);
      }
    }
    int size = integerWords + Math.max(0, kept);
    boolean zero = !hasDigits(words, 0, size);
    if (zero) {
      return Decimal.ofWords(
          false, new int[1 + wordsOf(fraction)], 1, fraction, fraction, Outcome.EXACT);
    }
    return Decimal.ofWords(
        value.isNegative(), Arrays.copyOf(words, size), reserved, fraction, fraction, outcome);
  }

  /** Prepends a 1 after rounding up has carried out of every word. */
  private static Decimal grown(Decimal value, int integerWords, int kept, int digits) {
    Outcome outcome = Outcome.EXACT;
    int fraction = Math.max(0, digits);
    if (integerWords + kept >= MAX_WORDS) {
      fraction = Math.max(0, (kept - 1) * WORD_DIGITS);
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
