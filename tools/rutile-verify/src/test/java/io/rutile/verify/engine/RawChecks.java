package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.assertSameResults;
import static io.rutile.verify.engine.ReadChecks.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.backup.export.BackupProbe;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawChecksumRequest;
import io.rutile.proto.kvrpcpb.RawChecksumResponse;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLRequest;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.raw.RawGet;
import io.rutile.verify.engine.KeySpace.KeyRun;
import java.util.List;
import java.util.stream.IntStream;

/** Compares raw reads of every kind with the model. */
record RawChecks(Fixture fixture) {
  void checkSample() {
    checkGets(fixture.rawKeys.run(fixture.random, fixture.oneIn(3) ? 40 : 8).keys());
    KeyRun run = fixture.rawKeys.run(fixture.random, 40);
    switch (fixture.random.nextInt(7)) {
      case 0 -> checkBatchGet(fixture.maybeShuffle(fixture.randomSubset(run.keys())));
      case 1 -> checkChecksum(run);
      case 2 -> checkBackup(run);
      case 3 -> checkBatchScan(run);
      default -> checkScan(run);
    }
    if (fixture.api != APIVersion.V1) {
      checkTtl(run.start());
    }
  }

  void checkAll() {
    checkGets(fixture.rawKeys.all().keys());
    checkScan(fixture.rawKeys.all());
  }

  private Context context() {
    return fixture.rawContext.toBuilder().setNotFillCache(fixture.oneIn(8)).build();
  }

  /** Reads the keys individually, or as one batch of commands. */
  void checkGets(List<String> keys) {
    RawGetRequest.Builder request = RawGetRequest.newBuilder().setContext(context());
    List<RawGetRequest> requests =
        keys.stream().map(key -> request.setKey(wire(key)).build()).toList();
    List<RawGetResponse> responses =
        fixture.oneIn(2)
            ? fixture.stack.awaitFrame(
                requests.stream().map(RawGet::of).toList(), fixture.stack.raw()::getAll)
            : requests.stream()
                .map(get -> fixture.awaitSuccess(fixture.stack.raw().get(get)))
                .toList();
    List<String> found =
        IntStream.range(0, keys.size())
            .filter(i -> !responses.get(i).getNotFound())
            .mapToObj(i -> View.row(keys.get(i), text(responses.get(i).getValue()), 0))
            .toList();
    assertSameResults(found, expected(keys, false, keys.size()), () -> "raw gets");
  }

  private void checkBatchGet(List<String> keys) {
    RawBatchGetRequest request =
        RawBatchGetRequest.newBuilder().setContext(context()).addAllKeys(wire(keys)).build();
    assertSameResults(
        rows(fixture.awaitSuccess(fixture.stack.raw().batchGet(request)).getPairsList()),
        expected(keys, false, keys.size()),
        () -> "raw batch get");
  }

  private void checkScan(KeyRun run) {
    boolean reverse = fixture.oneIn(3);
    boolean unbounded =
        fixture.api == APIVersion.V1TTL && run.equals(fixture.rawKeys.all()) && fixture.oneIn(2);
    RawScanRequest request =
        RawScanRequest.newBuilder()
            .setContext(context())
            .setStartKey(wire(unbounded ? "" : reverse ? run.end() : run.start()))
            .setEndKey(wire(unbounded ? "" : reverse ? run.start() : run.end()))
            .setReverse(reverse)
            .setKeyOnly(fixture.oneIn(6))
            .setLimit(fixture.oneIn(3) ? fixture.random.nextInt(20) : 999)
            .build();
    List<String> keys = reverse ? run.keys().reversed() : run.keys();
    assertSameResults(
        rows(fixture.awaitSuccess(fixture.stack.raw().scan(request)).getKvsList()),
        expected(keys, request.getKeyOnly(), request.getLimit()),
        () -> "raw scan " + request);
  }

  private void checkBatchScan(KeyRun run) {
    RawBatchScanRequest request =
        RawBatchScanRequest.newBuilder()
            .setContext(context())
            .addRanges(run.toProto())
            .setEachLimit(1 + fixture.random.nextInt(40))
            .build();
    assertSameResults(
        rows(fixture.awaitSuccess(fixture.stack.raw().batchScan(request)).getKvsList()),
        expected(run.keys(), false, request.getEachLimit()),
        () -> "raw batch scan " + request);
  }

  private void checkChecksum(KeyRun run) {
    RawChecksumRequest request =
        RawChecksumRequest.newBuilder().setContext(context()).addRanges(run.toProto()).build();
    RawChecksumResponse response = fixture.awaitSuccess(fixture.stack.raw().checksum(request));
    List<String> rows = expected(run.keys(), false, run.keys().size());
    assertSameResults(
        List.of(response.getTotalKvs(), response.getChecksum()),
        List.of((long) rows.size(), ScanChecks.checksumOf(rows)),
        () -> "raw checksum of " + run);
  }

  private void checkBackup(KeyRun run) {
    KeyRange range = new KeyRange(bytes(run.start()), bytes(run.end()));
    try (RegionSnapshot snapshot = fixture.stack.regionSnapshot()) {
      assertSameResults(
          rows(BackupProbe.readRawRows(snapshot, fixture.api, range, fixture.model.wallSeconds())),
          expected(run.keys(), false, run.keys().size()),
          () -> "raw backup of " + run);
    }
  }

  private void checkTtl(String key) {
    RawGetKeyTTLRequest request =
        RawGetKeyTTLRequest.newBuilder().setContext(context()).setKey(wire(key)).build();
    RawGetKeyTTLResponse response = fixture.awaitSuccess(fixture.stack.raw().getKeyTtl(request));
    Long expected =
        fixture.model.rawValue(key) == null
            ? null
            : Math.max(0, fixture.model.raw.get(key).expireSeconds() - fixture.model.wallSeconds());
    assertThat(response.getNotFound() ? null : (Long) response.getTtl())
        .as("TTL of %s", key)
        .isEqualTo(expected);
  }

  private List<String> expected(List<String> keys, boolean keyOnly, int limit) {
    return keys.stream()
        .filter(key -> fixture.model.rawValue(key) != null)
        .limit(limit)
        .map(key -> View.row(key, keyOnly ? "" : fixture.model.rawValue(key), 0))
        .toList();
  }
}
