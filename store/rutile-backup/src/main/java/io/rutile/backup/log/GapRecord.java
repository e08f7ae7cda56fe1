package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The stored form of a {@link LogGap}. It is written twice: before the write, with an end far
 * enough ahead to cover a store that crashes in the middle, and after it with the real end.
 *
 * @param id a timestamp that both versions share
 * @param startKey in hex, like {@code endKey}
 */
record GapRecord(
    long id,
    LogGap.Kind kind,
    long beginTs,
    long endTs,
    boolean finished,
    String startKey,
    String endKey) {

  /** As long as clients wait for an ingest. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(10);

  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  static GapRecord begun(long id, LogGap.Kind kind, long beginTs, KeyRange range) {
    HexFormat hex = HexFormat.of();
    return new GapRecord(
        id,
        kind,
        beginTs,
        timeoutAfter(id),
        false,
        hex.formatHex(range.start()),
        hex.formatHex(range.end()));
  }

  private static long timeoutAfter(long timestamp) {
    return timestamp + TimeStamp.compose(WRITE_TIMEOUT.toMillis(), 0);
  }

  GapRecord finishedAt(long timestamp) {
    return new GapRecord(id, kind, beginTs, timestamp, true, startKey, endKey);
  }

  /** The latest end that either version of this record has. */
  long latestEndTs() {
    return Math.max(endTs, timeoutAfter(id));
  }

  LogGap gap() {
    HexFormat hex = HexFormat.of();
    return new LogGap(
        kind, beginTs, endTs, new KeyRange(hex.parseHex(startKey), hex.parseHex(endKey)));
  }

  static byte[] encode(List<GapRecord> records) {
    return JSON.writeValueAsBytes(records);
  }

  /**
   * @param source names the file or key in an error
   */
  static List<GapRecord> decode(byte[] json, String source) {
    try {
      return List.of(JSON.readValue(json, GapRecord[].class));
    } catch (JacksonException e) {
      throw LogBackupException.corrupt(source, e);
    }
  }
}
