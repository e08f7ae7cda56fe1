package io.rutile.verify.pairs;

import java.util.HexFormat;
import java.util.Optional;

/**
 * What one change did to one key. Keys and values have one character per byte.
 *
 * @param fromTs the commit ts, or a timestamp from before the change began
 * @param doneTs the commit ts, or a timestamp from after the change ended
 * @param value empty for a delete
 */
public record Version(
    String key, Change change, long fromTs, long doneTs, Optional<String> value, Expiry expiry) {
  private static final int SHOWN_CHARACTERS = 24;

  /** The bounds on a value's expiry, in wall-clock milliseconds. */
  public record Expiry(long earliest, long latest) {
    public static final Expiry NEVER = new Expiry(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  boolean isCommit() {
    return change.kind() == Change.Kind.COMMIT;
  }

  /** Whether a snapshot from before the change can show this version. */
  boolean isRetroactive() {
    return !isCommit() && change != Change.INGEST;
  }

  @Override
  public String toString() {
    String time = fromTs == doneTs ? "@" + fromTs : "@" + fromTs + ".." + doneTs;
    return change + " " + format(key) + time + " = " + format(value);
  }

  static String format(Optional<String> value) {
    return value.map(Version::format).orElse("(none)");
  }

  static String format(String bytes) {
    StringBuilder shown = new StringBuilder();
    bytes
        .chars()
        .limit(SHOWN_CHARACTERS)
        .forEach(c ->
            shown.append(
                c > ' ' && c < 127 ? (char) c : "%" + HexFormat.of().toHexDigits((byte) c)));
    return bytes.length() <= SHOWN_CHARACTERS
        ? shown.toString()
        : shown + "... (" + bytes.length() + " bytes)";
  }
}
