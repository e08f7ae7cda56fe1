package io.rutile.coprocessor.eval;

import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/**
 * A request's evaluation settings, and the warnings that its expressions have raised.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class EvalContext {
  public static final long IGNORE_TRUNCATE = 1;
  public static final long TRUNCATE_AS_WARNING = 1 << 1;
  public static final long IN_INSERT = 1 << 3;
  public static final long IN_UPDATE_OR_DELETE = 1 << 4;
  public static final long IN_SELECT = 1 << 5;
  public static final long OVERFLOW_AS_WARNING = 1 << 6;
  public static final long DIVISION_BY_ZERO_AS_WARNING = 1 << 8;
  public static final long IN_LOAD_DATA = 1 << 10;

  public static final long STRICT_TRANS_TABLES = 1L << 21;
  public static final long STRICT_ALL_TABLES = 1L << 22;
  public static final long NO_ZERO_IN_DATE = 1L << 23;
  public static final long NO_ZERO_DATE = 1L << 24;
  public static final long INVALID_DATES = 1L << 25;
  public static final long ERROR_FOR_DIVISION_BY_ZERO = 1L << 26;

  /**
   * The maximum total length of the listed warnings, which can quote whole values. Further warnings
   * are only counted.
   */
  private static final int MAX_WARNING_CHARS = 1 << 20;

  /** A warning to return to TiDB. */
  public record Warning(int code, String message) {}

  private final long flags;
  private final long sqlMode;
  private final Zone zone;
  private InstantSource clock = InstantSource.system();
  private Runnable checkpoint = () -> {};
  private final int divPrecisionIncrement;
  private final int maxWarnings;
  private final List<Warning> warnings = new ArrayList<>();
  private long warningCount;
  private long warningChars;
  private boolean nondeterministic;

  public EvalContext(
      long flags, long sqlMode, Zone zone, int divPrecisionIncrement, int maxWarnings) {
    this.flags = flags;
    this.sqlMode = sqlMode;
    this.zone = zone;
    this.divPrecisionIncrement = divPrecisionIncrement;
    this.maxWarnings = maxWarnings;
  }

  public EvalContext(
      long flags, long sqlMode, ZoneId zone, int divPrecisionIncrement, int maxWarnings) {
    this(flags, sqlMode, Zone.of(zone), divPrecisionIncrement, maxWarnings);
  }

  public boolean hasFlag(long flag) {
    return (flags & flag) != 0;
  }

  public boolean hasMode(long mode) {
    return (sqlMode & mode) != 0;
  }

  public boolean isStrict() {
    return hasMode(STRICT_TRANS_TABLES | STRICT_ALL_TABLES);
  }

  public Zone zone() {
    return zone;
  }

  /** The current time. Makes the result nondeterministic. */
  public Instant now() {
    markNondeterministic();
    return clock.instant();
  }

  /** Records that the result depends on the clock or on randomness, and must not be cached. */
  public void markNondeterministic() {
    nondeterministic = true;
  }

  public boolean isNondeterministic() {
    return nondeterministic;
  }

  public EvalContext withClock(InstantSource newClock) {
    clock = newClock;
    return this;
  }

  public void setCheckpoint(Runnable checkpoint) {
    this.checkpoint = checkpoint;
  }

  /**
   * Gives the scheduler a chance to suspend the request, or to abort it by throwing. Needed because
   * a batch can take long to evaluate.
   */
  public void checkpoint() {
    checkpoint.run();
  }

  public int divPrecisionIncrement() {
    return divPrecisionIncrement;
  }

  public void warn(int code, String message) {
    warningCount++;
    if (warnings.size() < maxWarnings && warningChars < MAX_WARNING_CHARS) {
      warningChars += message.length();
      warnings.add(new Warning(code, message));
    }
  }

  /** Increases the warning count without listing new warnings. */
  public void addWarningCount(long count) {
    warningCount += count;
  }

  /** Records an error as a warning. */
  public void warn(EvalException error) {
    warn(error.mysqlCode(), "evaluation failed: " + error.getMessage());
  }

  /** The listed warnings, up to the request's limit. {@link #warningCount} counts all of them. */
  public List<Warning> warnings() {
    return List.copyOf(warnings);
  }

  public long warningCount() {
    return warningCount;
  }

  /** Handles a truncated value: ignores it, warns or throws, depending on the flags. */
  public void handleTruncation(EvalException error) {
    if (hasFlag(IGNORE_TRUNCATE)) {
      return;
    }
    if (!hasFlag(TRUNCATE_AS_WARNING)) {
      throw error;
    }
    warn(error);
  }

  /** Handles an overflow: warns or throws, depending on the flags. */
  public void handleOverflow(EvalException error) {
    if (!hasFlag(OVERFLOW_AS_WARNING)) {
      throw error;
    }
    warn(error);
  }

  /**
   * Handles an invalid time: throws for a write in strict mode, and otherwise warns. The caller
   * usually returns NULL.
   */
  public void handleInvalidTime(EvalException error) {
    if (isStrict() && hasFlag(IN_INSERT | IN_UPDATE_OR_DELETE)) {
      throw error;
    }
    warn(error);
  }

  /** Handles a division by zero: ignores it, warns or throws. The caller returns NULL. */
  public void handleDivisionByZero() {
    EvalException error = new EvalException(EvalException.DIVISION_BY_ZERO, "Division by 0");
    if (hasFlag(IN_INSERT | IN_UPDATE_OR_DELETE)) {
      if (!hasMode(ERROR_FOR_DIVISION_BY_ZERO)) {
        return;
      }
      if (isStrict() && !hasFlag(DIVISION_BY_ZERO_AS_WARNING)) {
        throw error;
      }
    }
    warn(error);
  }
}
