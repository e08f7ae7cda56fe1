package io.rutile.base.gap;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.gap.LogGap.Kind;
import io.rutile.base.text.Texts;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The stored form of a {@link LogGap}. A store writes the record twice: before the change, with an
 * end ts far enough ahead to cover a crash during the change, and afterwards with the actual end
 * ts.
 *
 * @param id a timestamp that identifies the gap; the same in both writes
 */
public record GapRecord(long id, LogGap gap, boolean finished) {
  /**
   * The key prefix in PD for the history of all gaps. Old records are merged into wider ones, and
   * never dropped.
   */
  public static final String HISTORY = "/rutile/gaps/";

  /** The key prefix in PD for gaps that have not been copied to a log backup yet. */
  public static final String PENDING = "/rutile/log-backup/gaps/";

  /** Matches the time that clients wait for an ingest. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(10);

  /** A longer range bound is shortened, in the direction that widens the range. */
  private static final int BOUND_BYTES_MAX = 128;

  private static final HexFormat HEX = HexFormat.of();
  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  /**
   * The JSON form of a record.
   *
   * @param kind one of the three kinds that releases up to 0.5.0 can parse
   * @param cause the actual kind, if those releases do not know it
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Json(
      long id,
      Kind kind,
      @Nullable String cause,
      long beginTs,
      long endTs,
      boolean finished,
      String startKey,
      String endKey) {}

  public static GapRecord begun(long id, Kind kind, long beginTs, KeyRange range) {
    byte[] start = shortened(range.start());
    byte[] end =
        range.end().length > BOUND_BYTES_MAX
            ? Bytes.prefixEnd(shortened(range.end()))
            : range.end();
    return new GapRecord(
        id, new LogGap(kind, beginTs, timeoutAfter(id), new KeyRange(start, end)), false);
  }

  private static byte[] shortened(byte[] bound) {
    return Arrays.copyOf(bound, Math.min(bound.length, BOUND_BYTES_MAX));
  }

  private static long timeoutAfter(long timestamp) {
    return timestamp + TimeStamp.compose(WRITE_TIMEOUT.toMillis(), 0);
  }

  public GapRecord finishedAt(long timestamp) {
    return new GapRecord(id, new LogGap(gap.kind(), gap.beginTs(), timestamp, gap.range()), true);
  }

  /** Whether the record will not change any more. */
  public boolean isSettled(long nowTs) {
    return finished || gap.endTs() < nowTs;
  }

  /** Returns the larger end ts of the record's two versions, unfinished and finished. */
  public long latestEndTs() {
    return Math.max(gap.endTs(), timeoutAfter(id));
  }

  /** Returns the record's key in PD, under {@link #HISTORY} or {@link #PENDING}. */
  public String key(String prefix) {
    return prefix + Texts.format("%016X", id);
  }

  public static byte[] encode(List<GapRecord> records) {
    return JSON.writeValueAsBytes(records.stream().map(GapRecord::toJson).toList());
  }

  private Json toJson() {
    Kind known =
        switch (gap.kind()) {
          case INGEST, LOG_RESTORE, DELETE_RANGE -> gap.kind();
          case UNSAFE_RECOVERY, LATE_COMMIT, DROPPED_TABLE -> Kind.DELETE_RANGE;
        };
    return new Json(
        id,
        known,
        known == gap.kind() ? null : gap.kind().name(),
        gap.beginTs(),
        gap.endTs(),
        finished,
        HEX.formatHex(gap.range().start()),
        HEX.formatHex(gap.range().end()));
  }

  /**
   * Parses a JSON array of records.
   *
   * @param source the name of the file or key, for error messages
   */
  public static List<GapRecord> decode(byte[] json, String source) {
    try {
      return Arrays.stream(JSON.readValue(json, Json[].class)).map(GapRecord::of).toList();
    } catch (JacksonException | IllegalArgumentException e) {
      throw new CorruptionException(
          "KV:LogBackup:Corrupted", source + " is corrupt: " + e.getMessage());
    }
  }

  private static GapRecord of(Json json) {
    Kind kind =
        Arrays.stream(Kind.values())
            .filter(one -> one.name().equals(json.cause()))
            .findFirst()
            .orElse(json.kind());
    KeyRange range = new KeyRange(HEX.parseHex(json.startKey()), HEX.parseHex(json.endKey()));
    return new GapRecord(
        json.id(), new LogGap(kind, json.beginTs(), json.endTs(), range), json.finished());
  }
}
