package io.rutile.coprocessor.eval;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** An error in evaluating an expression, returned to TiDB with MySQL's code and message. */
public final class EvalException extends RutileException {
  /** MySQL's codes, as TiKV sends them. */
  public static final int UNKNOWN = 10000;

  public static final int DATA_TRUNCATED = 1265;
  public static final int DATETIME_FUNCTION_OVERFLOW = 1441;
  public static final int DATA_OUT_OF_RANGE = 1690;
  public static final int TRUNCATED_WRONG_VALUE = 1292;
  public static final int DIVISION_BY_ZERO = 1365;

  private static final long serialVersionUID = 1;

  private final int mysqlCode;

  public EvalException(int mysqlCode, String message) {
    super(ErrorCodes.COPROCESSOR_EVAL, ErrorCategory.CALLER, message);
    this.mysqlCode = mysqlCode;
  }

  public static EvalException truncated() {
    return new EvalException(DATA_TRUNCATED, "Data Truncated");
  }

  /** The error for a string that is not entirely a valid value of the type. */
  public static EvalException truncated(String type, Object value) {
    return new EvalException(
        TRUNCATED_WRONG_VALUE, "Truncated incorrect " + type + " value: '" + value + "'");
  }

  public static EvalException outOfRange(String type, Object expression) {
    return new EvalException(
        DATA_OUT_OF_RANGE, type + " value is out of range in '" + expression + "'");
  }

  public static EvalException incorrectTime(Object value) {
    return new EvalException(TRUNCATED_WRONG_VALUE, "Incorrect datetime value: '" + value + "'");
  }

  public static EvalException datetimeOverflow() {
    return new EvalException(DATETIME_FUNCTION_OVERFLOW, "Datetime function field overflow");
  }

  /** The error for an invalid fractional seconds precision. */
  public static EvalException invalidFsp(int fsp) {
    return new EvalException(UNKNOWN, "Invalid fsp " + fsp);
  }

  /** Skips the stack trace: most instances are per-row warnings about the data, not bugs. */
  @Override
  @SuppressWarnings("UnsynchronizedOverridesSynchronized")
  public Throwable fillInStackTrace() {
    return this;
  }

  public int mysqlCode() {
    return mysqlCode;
  }
}
