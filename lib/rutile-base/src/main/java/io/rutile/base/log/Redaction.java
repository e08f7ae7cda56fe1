package io.rutile.base.log;

import java.util.HexFormat;

/**
 * Redacts user data in the log ({@code security.redact-info-log}), since those who may read the log
 * may not be allowed to read the data. The mode can be changed at runtime. Thread-safe.
 */
public final class Redaction {
  /** How keys and values are logged. */
  public enum Mode {
    /** Hexadecimal. */
    OFF,
    /** A question mark. */
    ON,
    /** Hexadecimal between markers, so that a tool can redact it later. */
    MARKER;

    /** Parses the setting's value: false, true or marker. */
    public static Mode of(String text) {
      return switch (text) {
        case "false" -> OFF;
        case "true" -> ON;
        case "marker" -> MARKER;
        default ->
            throw new IllegalArgumentException(
                "\"" + text + "\" is not a redaction mode: expected one of false, true, marker");
      };
    }
  }

  private static volatile Mode mode = Mode.OFF;

  private Redaction() {}

  public static void set(Mode newMode) {
    mode = newMode;
  }

  /** Formats a user key or value for the log. */
  public static String key(byte[] key) {
    return switch (mode) {
      case OFF -> HexFormat.of().withUpperCase().formatHex(key);
      case ON -> "?";
      case MARKER -> "‹" + HexFormat.of().withUpperCase().formatHex(key) + "›";
    };
  }
}
