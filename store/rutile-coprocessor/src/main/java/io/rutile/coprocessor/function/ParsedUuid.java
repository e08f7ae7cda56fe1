package io.rutile.coprocessor.function;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;
import java.security.SecureRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A UUID, parsed from its simple, hyphenated, braced or URN form. */
record ParsedUuid(long high, long low) {
  /** 100-nanosecond ticks from the start of the Gregorian calendar to 1970. */
  private static final long TICKS_TO_1970 = 0x01B21DD213814000L;

  private static final int TICKS_PER_MICRO = 10;
  private static final SecureRandom RANDOM = Randoms.secure();
  private static final long TICKS_PER_MILLI = 10_000;
  private static final int LENGTH = 36;
  private static final int DIGITS = 32;
  private static final long MULTICAST = 1L << 40;
  private static final long VARIANT = 1L << 63;

  /** Also used for the braced and URN forms, which wrap the hyphenated form. */
  private static final Pattern HYPHENATED =
      Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

  private static final Pattern SIMPLE = Pattern.compile("[0-9a-fA-F]{32}");

  private static final AtomicLong LAST_TICKS = new AtomicLong();

  /** Returns null if the string is not a UUID. */
  static @Nullable ParsedUuid parse(byte[] text, int from, int to) {
    int start = from;
    int end = to;
    String prefix = "urn:uuid:";
    if (to - from == LENGTH + 2 && text[from] == '{' && text[to - 1] == '}') {
      start++;
      end--;
    } else if (to - from == LENGTH + prefix.length()
        && new String(text, from, prefix.length(), ISO_8859_1).equals(prefix)) {
      start += prefix.length();
    }
    if (end - start != LENGTH && (end - start != DIGITS || start != from)) {
      return null;
    }
    String digits = new String(text, start, end - start, ISO_8859_1);
    if (!(digits.length() == LENGTH ? HYPHENATED : SIMPLE).matcher(digits).matches()) {
      return null;
    }
    String hex = digits.replace("-", "");
    return new ParsedUuid(
        Long.parseUnsignedLong(hex, 0, 16, 16), Long.parseUnsignedLong(hex, 16, DIGITS, 16));
  }

  int version() {
    return (int) (high >> 12 & 0xF);
  }

  /** Unix time in microseconds for the time-based versions; otherwise null. */
  @Nullable Long micros() {
    return switch (version()) {
      case 1 -> micros(high >>> 32 | (high >> 16 & 0xFFFF) << 32 | (high & 0xFFF) << 48);
      case 6 -> micros(high >>> 16 << 12 | high & 0xFFF);
      case 7 -> (high >>> 16) * 1000;
      default -> null;
    };
  }

  /** Times before 1970 wrap around to very large values. */
  private static long micros(long ticks) {
    long unixTicks = ticks - TICKS_TO_1970;
    return Long.divideUnsigned(unixTicks, TICKS_PER_MICRO);
  }

  /** Generates version 1 UUIDs from a strictly increasing timestamp and a random node ID. */
  static void generate(EvalContext context, Column[] arguments, int rows, Column result) {
    context.markNondeterministic();
    for (int row = 0; row < rows; row++) {
      long current = Clock.system().wallMillis() * TICKS_PER_MILLI + TICKS_TO_1970;
      long ticks = LAST_TICKS.updateAndGet(last -> Math.max(last + 1, current));
      long high = ticks << 32 | (ticks >>> 32 & 0xFFFF) << 16 | 0x1000 | ticks >>> 48 & 0xFFF;
      long low = RANDOM.nextLong() >>> 2 | VARIANT | MULTICAST;
      result.appendBytes(new UUID(high, low).toString().getBytes(ISO_8859_1));
    }
  }
}
