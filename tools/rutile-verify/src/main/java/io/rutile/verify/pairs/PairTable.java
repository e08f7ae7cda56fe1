package io.rutile.verify.pairs;

import static io.rutile.verify.pairs.Change.DELETE_RANGE;
import static io.rutile.verify.pairs.Change.DESTROY_RANGE;
import static io.rutile.verify.pairs.Change.DROP_TABLE;
import static io.rutile.verify.pairs.Change.GC;
import static io.rutile.verify.pairs.Change.GC_PAST_READER;
import static io.rutile.verify.pairs.Change.INGEST;
import static io.rutile.verify.pairs.Change.RAW_DELETE_RANGE;
import static io.rutile.verify.pairs.Change.RAW_INGEST;
import static io.rutile.verify.pairs.Change.RAW_TTL_WRITE;
import static io.rutile.verify.pairs.Change.RAW_V2_TTL_WRITE;
import static io.rutile.verify.pairs.Change.RAW_V2_WRITE;
import static io.rutile.verify.pairs.Change.RAW_WRITE;
import static io.rutile.verify.pairs.Change.RESTORE;
import static io.rutile.verify.pairs.Change.UNSAFE_RECOVERY;
import static io.rutile.verify.pairs.View.CACHED_QUERY;
import static io.rutile.verify.pairs.View.CHANGEFEED;
import static io.rutile.verify.pairs.View.CHECKSUM;
import static io.rutile.verify.pairs.View.FOLLOWER_READ;
import static io.rutile.verify.pairs.View.FULL_BACKUP;
import static io.rutile.verify.pairs.View.GET;
import static io.rutile.verify.pairs.View.INCREMENTAL_BACKUP;
import static io.rutile.verify.pairs.View.LOG_RESTORE;
import static io.rutile.verify.pairs.View.QUERY;
import static io.rutile.verify.pairs.View.SCAN;
import static io.rutile.verify.pairs.View.STALE_READ;
import static io.rutile.verify.pairs.View.WATCH;
import static java.util.EnumSet.allOf;
import static java.util.EnumSet.of;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The expected behavior for every pair of a way to change data ({@link Change}) and a way to read
 * it ({@link View}). The {@link ResultChecker} enforces it, and {@code docs/reference/pairs.md} is
 * generated from it. Each pair must be in exactly one rule, so adding a change or a view fails
 * until its pairs have rules.
 */
public final class PairTable {
  /** The allowed outcomes for a pair. Agreeing with the model is correct under every verdict. */
  public enum Verdict {
    /** The view shows the change as the {@link History} has it. */
    CHECKED,
    /** The view may fail with a typed error instead. */
    REFUSED,
    /** The view departs from the history in a documented way, as it does in TiKV. */
    DIFFERS
  }

  /** A cell of the table. */
  public record Pair(Change change, View view) {
    @Override
    public String toString() {
      return change + "/" + view;
    }
  }

  /**
   * A rule, which applies to every combination of its changes and views.
   *
   * @param text the explanation in the reference page; empty for checked pairs
   */
  public record Rule(Verdict verdict, Set<Change> changes, Set<View> views, String text) {}

  private static final Set<Change> COMMITS = ofKind(Change.Kind.COMMIT);
  private static final Set<Change> RAW = ofKind(Change.Kind.RAW);
  private static final Set<Change> BULK = ofKind(Change.Kind.BULK);
  private static final Set<Change> RECORDED =
      of(INGEST, RESTORE, DELETE_RANGE, DESTROY_RANGE, UNSAFE_RECOVERY);
  private static final Set<View> SNAPSHOTS =
      of(GET, SCAN, QUERY, CACHED_QUERY, FOLLOWER_READ, STALE_READ, CHECKSUM, FULL_BACKUP);

  public static final List<Rule> RULES =
      List.of(
          checked(COMMITS, allOf(View.class)),
          checked(of(GC), allOf(View.class)),
          checked(RAW, of(GET, SCAN, FOLLOWER_READ, STALE_READ, CHECKSUM, FULL_BACKUP)),
          checked(of(RAW_V2_WRITE, RAW_V2_TTL_WRITE), of(CHANGEFEED)),
          checked(of(UNSAFE_RECOVERY), SNAPSHOTS),
          refused(
              BULK,
              of(WATCH),
              "The watch ends with an error. Read the keys again, and watch from there."),
          refused(
              RECORDED,
              of(INCREMENTAL_BACKUP, LOG_RESTORE),
              "`rutile backup` and `rutile restore` refuse to cross the change, unless it is an"
                  + " ingest that the incremental backup has in full. Take a full backup after it."
                  + " A point in time during an import has only the files ingested by then. BR"
                  + " [does not check](../backup.md#writes-that-bypass-the-log)."),
          refused(
              of(GC_PAST_READER),
              of(GET, SCAN, QUERY, CACHED_QUERY, FOLLOWER_READ, STALE_READ, CHECKSUM),
              "The read fails while `gc.retention` is set. Otherwise the client must check the safe"
                  + " point, as with TiKV."),
          refused(
              of(GC_PAST_READER),
              of(CHANGEFEED, WATCH, FULL_BACKUP, INCREMENTAL_BACKUP, LOG_RESTORE),
              "The error names the GC safe point. A log backup stops, and restores end at its"
                  + " checkpoint."),
          refused(
              of(RAW_INGEST),
              of(WATCH, LOG_RESTORE),
              "It counts as an SST ingest if the watch or the backup spans its keys."),
          refused(
              of(RAW_TTL_WRITE),
              of(WATCH, LOG_RESTORE),
              "These need transactional keys, which API V1TTL does not have."),
          refused(RAW, of(QUERY, CACHED_QUERY), "A query takes only the keys of tables."),
          refused(RAW, of(INCREMENTAL_BACKUP), "Raw backups are always full."),
          refused(
              of(RAW_WRITE, RAW_TTL_WRITE),
              of(CHANGEFEED),
              "A subscription to raw keys needs API V2."),
          differs(
              of(INGEST, RESTORE, DELETE_RANGE, DESTROY_RANGE, DROP_TABLE),
              of(GET, SCAN, QUERY, FOLLOWER_READ, STALE_READ, CHECKSUM, FULL_BACKUP),
              "Snapshots from before the end of the change are not repeatable: rows appear in them"
                  + " or vanish. Later snapshots are exact."),
          differs(
              of(INGEST, RESTORE, DELETE_RANGE),
              of(CACHED_QUERY),
              "As for queries. The change invalidates cached results."),
          differs(
              of(DESTROY_RANGE, DROP_TABLE),
              of(CACHED_QUERY),
              "A cached result stays valid until the region's next write."),
          differs(
              of(DROP_TABLE),
              of(INCREMENTAL_BACKUP, LOG_RESTORE),
              "The change is ignored, and a restore brings the rows back. TiDB's GC destroys only tables that no schema refers to."),
          differs(
              BULK,
              of(CHANGEFEED),
              "The change is not sent, and the feed continues. Versions that it removed may be"
                  + " missing as changes and as old values."),
          differs(
              of(RAW_DELETE_RANGE, RAW_INGEST),
              of(CHANGEFEED),
              "The change is not sent. Writes that it removed may be missing."),
          differs(
              of(RAW_WRITE, RAW_V2_WRITE, RAW_V2_TTL_WRITE, RAW_DELETE_RANGE),
              of(WATCH, LOG_RESTORE),
              "These see only transactional keys."));

  private static final Map<Pair, Verdict> VERDICTS = verdicts();

  private PairTable() {}

  public static Verdict verdict(Pair pair) {
    return Objects.requireNonNull(VERDICTS.get(pair));
  }

  /** All pairs, row by row. */
  public static List<Pair> pairs() {
    return Stream.of(Change.values())
        .flatMap(change -> Stream.of(View.values()).map(view -> new Pair(change, view)))
        .toList();
  }

  private static Map<Pair, Verdict> verdicts() {
    Map<Pair, Verdict> verdicts = new HashMap<>();
    for (Pair pair : pairs()) {
      List<Rule> rules =
          RULES.stream()
              .filter(rule ->
                  rule.changes().contains(pair.change()) && rule.views().contains(pair.view()))
              .toList();
      if (rules.size() != 1) {
        throw new IllegalStateException(pair + " needs exactly one rule, but has " + rules.size());
      }
      verdicts.put(pair, rules.getFirst().verdict());
    }
    return verdicts;
  }

  private static Set<Change> ofKind(Change.Kind kind) {
    Set<Change> changes = allOf(Change.class);
    changes.removeIf(change -> change.kind() != kind);
    return changes;
  }

  private static Rule checked(Set<Change> changes, Set<View> views) {
    return new Rule(Verdict.CHECKED, changes, views, "");
  }

  private static Rule refused(Set<Change> changes, Set<View> views, String text) {
    return new Rule(Verdict.REFUSED, changes, views, text);
  }

  private static Rule differs(Set<Change> changes, Set<View> views, String text) {
    return new Rule(Verdict.DIFFERS, changes, views, text);
  }
}
