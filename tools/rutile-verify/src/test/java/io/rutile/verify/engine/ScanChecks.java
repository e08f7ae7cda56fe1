package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.assertSameResults;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.rutile.backup.export.BackupProbe;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.SelectResponse;
import io.rutile.proto.tipb.TableScan;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.raw.Crc64;
import io.rutile.txn.scan.Change;
import io.rutile.txn.scan.DeltaScanner;
import io.rutile.verify.engine.KeySpace.KeyRun;
import io.rutile.verify.engine.StoreModel.ModelLock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Compares queries, checksums, backups and CDC's incremental scan with the model. */
record ScanChecks(Fixture fixture) {
  private static final int DAG = 103;
  private static final int CHECKSUM = 105;
  private static final Pattern COLUMN_VALUE = Pattern.compile("v\\d+\\.*;");

  void checkSample() {
    KeyRun run = fixture.oneIn(2) ? fixture.txnKeys.all() : fixture.txnKeys.run(fixture.random, 60);
    switch (fixture.random.nextInt(5)) {
      case 0, 1 -> checkQuery(run);
      case 2 -> checkChecksum(run);
      case 3 -> checkBackup(run);
      default -> checkIncrementalScan(run);
    }
  }

  /** Scans the run as ranges, as the point ranges of an index lookup, or as a mix. */
  private void checkQuery(KeyRun run) {
    List<KeyRun> ranges = new ArrayList<>();
    int pointPercent = fixture.pick(List.of(0, 70, 100));
    for (int from = 0; from < run.keys().size(); from += fixture.oneIn(8) ? 1 : 0) {
      boolean point = fixture.random.nextInt(100) < pointPercent;
      int to = Math.min(run.keys().size(), from + (point ? 1 : 1 + fixture.random.nextInt(80)));
      List<String> keys = run.keys().subList(from, to);
      ranges.add(new KeyRun(keys, keys.getLast() + "\0"));
      from = to;
    }
    boolean reverse = fixture.oneIn(4);
    ColumnInfo.Builder column =
        ColumnInfo.newBuilder().setColumnId(Fixture.VALUE_COLUMN).setTp(MysqlType.VARCHAR);
    TableScan.Builder scan = TableScan.newBuilder().setDesc(reverse).addColumns(column);
    DAGRequest plan =
        DAGRequest.newBuilder()
            .addExecutors(Executor.newBuilder().setTp(ExecType.TypeTableScan).setTblScan(scan))
            .addOutputOffsets(0)
            .build();
    View view = View.draw(fixture);
    List<KeyRun> inOrder = reverse ? ranges.reversed() : ranges;
    List<String> keys = ranges.stream().flatMap(range -> range.keys().stream()).toList();
    Response response = serve(DAG, plan, ranges, view);
    List<String> expected = view.rows(reverse ? keys.reversed() : keys, false);
    if (failedAsExpected(response, keys, view, expected)) {
      return;
    }
    StringBuilder data = new StringBuilder();
    SelectResponse result = parse(response, SelectResponse.parser());
    assertThat(result.hasError()).as("%s", result.getError()).isFalse();
    result.getChunksList().forEach(chunk -> data.append(text(chunk.getRowsData())));
    assertSameResults(
        columnValues(data.toString()),
        columnValues(String.join("", expected)),
        () -> "query of " + inOrder + " " + view);
  }

  private static List<String> columnValues(String rows) {
    return COLUMN_VALUE.matcher(rows).results().map(MatchResult::group).toList();
  }

  private void checkChecksum(KeyRun run) {
    View view = View.draw(fixture);
    Response response = serve(CHECKSUM, ChecksumRequest.getDefaultInstance(), List.of(run), view);
    List<String> rows = view.rows(run.keys(), false);
    if (!failedAsExpected(response, run.keys(), view, rows)) {
      ChecksumResponse result = parse(response, ChecksumResponse.parser());
      assertSameResults(
          List.of(result.getTotalKvs(), result.getChecksum()),
          List.of((long) rows.size(), checksumOf(rows)),
          () -> "checksum of " + run + " " + view);
    }
  }

  static long checksumOf(List<String> rows) {
    long checksum = 0;
    for (String row : rows) {
      checksum ^= new Crc64().update(bytes(row.replaceFirst("=", ""))).value();
    }
    return checksum;
  }

  private Response serve(int type, Message plan, List<KeyRun> ranges, View view) {
    Request.Builder request =
        Request.newBuilder()
            .setContext(view.context())
            .setTp(type)
            .setStartTs(view.readTs())
            .setData(plan.toByteString())
            .setIsCacheEnabled(fixture.oneIn(2));
    ranges.forEach(
        run -> request.addRangesBuilder().setStart(wire(run.start())).setEnd(wire(run.end())));
    return fixture.stack.await(
        fixture.stack.coprocessor.serve(request.setCacheIfMatchVersion(-1).build()));
  }

  /**
   * The first key that cannot be read must fail the whole request, and nothing else may fail it.
   */
  private static boolean failedAsExpected(
      Response response, List<String> keys, View view, List<String> expected) {
    if (response.getOtherError().contains("RcCheckTs")
        && keys.stream().anyMatch(view::mayConflict)) {
      return true;
    }
    assertThat(response.getOtherError()).isEmpty();
    assertSameResults(
        response.hasLocked() ? List.of(text(response.getLocked().getKey()) + " locked") : List.of(),
        expected.stream().filter(row -> !row.contains("=")).limit(1).toList(),
        () -> "errors of a coprocessor request " + view);
    return response.hasLocked();
  }

  private static <M> M parse(Response response, com.google.protobuf.Parser<M> parser) {
    try {
      return parser.parseFrom(response.getData());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * A full backup contains the current values. An incremental one contains the newest changes,
   * including Deletes.
   */
  private void checkBackup(KeyRun run) {
    long toTs = timestampSince(fixture.model.safePoint());
    long afterTs =
        fixture.oneIn(2) ? 0 : fixture.random.nextLong(fixture.model.safePoint(), toTs + 1);
    List<String> expected = new ArrayList<>();
    for (String key : run.keys()) {
      Long commitTs = fixture.model.versions(key).floorKey(toTs);
      String value = fixture.model.valueAt(key, toTs);
      if (commitTs != null && commitTs > afterTs && (value != null || afterTs != 0)) {
        expected.add(View.row(key, Objects.requireNonNullElse(value, ""), 0));
      }
    }
    try (RegionSnapshot snapshot = fixture.stack.regionSnapshot()) {
      assertSameResults(
          ReadChecks.rows(BackupProbe.readTxnRows(snapshot, run.encoded(), afterTs, toTs)),
          expected,
          () -> "backup of " + run + " in (" + afterTs + ", " + toTs + "]");
    }
  }

  private long timestampSince(long oldest) {
    return fixture.oneIn(2)
        ? fixture.model.now()
        : fixture.random.nextLong(oldest, fixture.model.now() + 1);
  }

  /**
   * Checks an incremental scan: the prewrites, then every version since a checkpoint. The scan
   * pauses as CDC's does.
   */
  private void checkIncrementalScan(KeyRun run) {
    long afterTs =
        fixture.oneIn(2) ? fixture.model.safePoint() : timestampSince(fixture.model.safePoint());
    List<String> prewrites = new ArrayList<>();
    List<String> commits = new ArrayList<>();
    for (String key : run.keys()) {
      ModelLock lock = fixture.model.pendingChange(key);
      if (lock != null) {
        prewrites.add(change(key, lock.startTs(), 0, lock.value()));
      }
      fixture
          .model
          .versions(key)
          .tailMap(afterTs, false)
          .forEach((commitTs, version) ->
              commits.add(change(key, version.startTs(), commitTs, version.value())));
    }
    List<String> found = new ArrayList<>();
    KeyRange range = run.encoded();
    int pauseEvery = fixture.pick(List.of(3, 50, 1_000_000));
    try (RegionSnapshot snapshot = fixture.stack.regionSnapshot();
        DeltaScanner scanner =
            DeltaScanner.allChanges(snapshot, range.start(), range.end(), afterTs)) {
      for (Change change = scanner.next(); change != null; change = scanner.next()) {
        int length = scanner.valueLength(change);
        if (fixture.oneIn(pauseEvery)) {
          scanner.releaseCursors();
        }
        byte[] value = scanner.value(change);
        assertThat(value.length).isEqualTo(length);
        found.add(
            change(
                text(KeyCodec.decode(change.key())),
                change.startTs(),
                change instanceof Change.Commit commit ? commit.commitTs() : 0,
                change.isPut() ? text(value) : null));
      }
    }
    prewrites.addAll(commits);
    assertSameResults(found, prewrites, () -> "changes of " + run + " after " + afterTs);
  }

  private static String change(String key, long startTs, long commitTs, @Nullable String value) {
    return key + " " + startTs + ".." + commitTs + " " + value;
  }
}
