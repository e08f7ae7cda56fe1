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
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The stored form of a {@link LogGap}: a data change, such as an SST ingest, that log backup and
 * CDC cannot see. A store writes the record before the change, and rewrites it afterwards with the
 * actual end ts. While the change runs, the end ts is the expiry of a lease that the store keeps
 * renewing, so the gap still ends if the store stops.
 *
 * @param id a timestamp that identifies the gap; the same in all versions of the record
 */
public record GapRecord(long id, LogGap gap, boolean finished) {
  /**
   * The key prefix in PD for the history of all gaps. Old records are merged into wider ones, and
   * never dropped.
   */
  public static final String HISTORY_PREFIX = "/rutile/gaps/";

  /** The key prefix in PD for gaps that have not been copied to a log backup yet. */
  public static final String PENDING_PREFIX = "/rutile/log-backup/gaps/";

  public static final Duration LEASE = Duration.ofSeconds(30);

  /** The longest lease that any release has used. */
  private static final Duration MAX_LEASE = Duration.ofMinutes(10);

  /** Longer range bounds are truncated, in the direction that widens the range. */
  private static final int MAX_BOUND_BYTES = 128;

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

  public static GapRecord begin(long id, Kind kind, long beginTs, KeyRange range) {
    byte[] start = truncate(range.start());
    byte[] end =
        range.end().length > MAX_BOUND_BYTES ? Bytes.prefixEnd(truncate(range.end())) : range.end();
    return new GapRecord(
        id, new LogGap(kind, beginTs, plus(id, LEASE), new KeyRange(start, end)), false);
  }

  private static byte[] truncate(byte[] bound) {
    return Arrays.copyOf(bound, Math.min(bound.length, MAX_BOUND_BYTES));
  }

  /**
   * Returns a substitute for a corrupt record. It assumes that any key may have changed in any way.
   */
  public static GapRecord unreadable(long id) {
    return new GapRecord(id, new LogGap(Kind.UNKNOWN, 0, plus(id, MAX_LEASE), KeyRange.ALL), true);
  }

  private static long plus(long timestamp, Duration duration) {
    return timestamp + TimeStamp.compose(duration.toMillis(), 0);
  }

  /**
   * Returns this record as it applies to a log backup that had reached {@code checkpoint} before
   * the change began.
   *
   * <p>If the change erases history, the gap is extended back to just after the checkpoint, because
   * the change may erase versions that were not backed up yet, and the locks or the primary key of
   * a committed transaction. The gap need not start earlier: every transaction up to the checkpoint
   * was already backed up with all its keys, so no later change can affect a restore up to the
   * checkpoint.
   */
  public GapRecord forCheckpoint(long checkpoint) {
    return gap.kind().erasesHistory()
        ? with(Math.min(gap.beginTs(), checkpoint + 1), gap.endTs(), finished)
        : this;
  }

  public GapRecord renewedAt(long timestamp) {
    return with(gap.beginTs(), plus(timestamp, LEASE), false);
  }

  public GapRecord finishedAt(long timestamp) {
    return with(gap.beginTs(), timestamp, true);
  }

  /** Combines two versions of one record, in any order. */
  public GapRecord merge(GapRecord other) {
    boolean isLater = finished == other.finished ? gap.endTs() > other.gap.endTs() : finished;
    GapRecord later = isLater ? this : other;
    return later.with(
        Math.min(gap.beginTs(), other.gap.beginTs()), later.gap.endTs(), later.finished);
  }

  private GapRecord with(long beginTs, long endTs, boolean isFinished) {
    return new GapRecord(id, new LogGap(gap.kind(), beginTs, endTs, gap.range()), isFinished);
  }

  /** Whether the change has finished, or its lease has expired. */
  public boolean isFinal(long nowTs) {
    return finished || gap.endTs() < nowTs;
  }

  /** An upper bound on the end ts of this and all earlier versions of the record. */
  public long latestEndTs() {
    return Math.max(plus(gap.endTs(), LEASE), plus(id, MAX_LEASE));
  }

  /** Returns the record's key in PD, under {@link #HISTORY_PREFIX} or {@link #PENDING_PREFIX}. */
  public String key(String prefix) {
    return prefix + Texts.format("%016X", id);
  }

  public static byte[] encode(List<GapRecord> records) {
    return JSON.writeValueAsBytes(records.stream().map(GapRecord::toJson).toList());
  }

  private Json toJson() {
    Kind legacyKind =
        switch (gap.kind()) {
          case INGEST, LOG_RESTORE, DELETE_RANGE -> gap.kind();
          case UNSAFE_RECOVERY, LATE_COMMIT, DROPPED_TABLE, UNKNOWN -> Kind.DELETE_RANGE;
        };
    return new Json(
        id,
        legacyKind,
        legacyKind == gap.kind() ? null : gap.kind().name(),
        gap.beginTs(),
        gap.endTs(),
        finished,
        HEX.formatHex(gap.range().start()),
        HEX.formatHex(gap.range().end()));
  }

  /** Parses a JSON array of records. {@code source} names the file or key in error messages. */
  public static List<GapRecord> decode(byte[] json, String source) {
    try {
      return Arrays.stream(JSON.readValue(json, Json[].class)).map(GapRecord::of).toList();
    } catch (RuntimeException e) { // malformed JSON or hex, or a missing field
      throw new CorruptionException(
          "KV:LogBackup:Corrupted", source + " is corrupt: " + e.getMessage());
    }
  }

  private static GapRecord of(Json json) {
    Kind kind =
        Arrays.stream(Kind.values())
            .filter(candidate -> candidate.name().equals(json.cause()))
            .findFirst()
            .orElse(Objects.requireNonNull(json.kind(), "no kind"));
    KeyRange range = new KeyRange(HEX.parseHex(json.startKey()), HEX.parseHex(json.endKey()));
    return new GapRecord(
        json.id(), new LogGap(kind, json.beginTs(), json.endTs(), range), json.finished());
  }
}
