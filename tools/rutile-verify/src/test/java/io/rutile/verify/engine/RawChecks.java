package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.rows;
import static io.rutile.verify.engine.ReadChecks.same;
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
import io.rutile.verify.engine.KeySpace.Run;
import java.util.List;
import java.util.stream.IntStream;

/** Compares raw reads of every kind with the model. */
record RawChecks(Fixture f) {
  void some() {
    gets(f.rawKeys.run(f.random, f.oneIn(3) ? 40 : 8).keys());
    Run run = f.rawKeys.run(f.random, 40);
    switch (f.random.nextInt(7)) {
      case 0 -> batchGet(f.inAnyOrder(f.someOf(run.keys())));
      case 1 -> checksum(run);
      case 2 -> backup(run);
      case 3 -> batchScan(run);
      default -> scan(run);
    }
    if (f.api != APIVersion.V1) {
      ttl(run.start());
    }
  }

  void everything() {
    gets(f.rawKeys.all().keys());
    scan(f.rawKeys.all());
  }

  private Context context() {
    return f.rawContext.toBuilder().setNotFillCache(f.oneIn(8)).build();
  }

  /** Reads the keys individually, or as one batch of commands. */
  void gets(List<String> keys) {
    RawGetRequest.Builder request = RawGetRequest.newBuilder().setContext(context());
    List<RawGetRequest> requests =
        keys.stream().map(key -> request.setKey(wire(key)).build()).toList();
    List<RawGetResponse> responses =
        f.oneIn(2)
            ? f.stack.awaitFrame(requests.stream().map(RawGet::of).toList(), f.stack.raw()::getAll)
            : requests.stream().map(one -> f.succeed(f.stack.raw().get(one))).toList();
    List<String> found =
        IntStream.range(0, keys.size())
            .filter(i -> !responses.get(i).getNotFound())
            .mapToObj(i -> View.row(keys.get(i), text(responses.get(i).getValue()), 0))
            .toList();
    same(found, expected(keys, false, keys.size()), () -> "raw gets");
  }

  private void batchGet(List<String> keys) {
    RawBatchGetRequest request =
        RawBatchGetRequest.newBuilder().setContext(context()).addAllKeys(wire(keys)).build();
    same(
        rows(f.succeed(f.stack.raw().batchGet(request)).getPairsList()),
        expected(keys, false, keys.size()),
        () -> "raw batch get");
  }

  private void scan(Run run) {
    boolean reverse = f.oneIn(3);
    boolean unbounded = f.api == APIVersion.V1TTL && run.equals(f.rawKeys.all()) && f.oneIn(2);
    RawScanRequest request =
        RawScanRequest.newBuilder()
            .setContext(context())
            .setStartKey(wire(unbounded ? "" : reverse ? run.end() : run.start()))
            .setEndKey(wire(unbounded ? "" : reverse ? run.start() : run.end()))
            .setReverse(reverse)
            .setKeyOnly(f.oneIn(6))
            .setLimit(f.oneIn(3) ? f.random.nextInt(20) : 999)
            .build();
    List<String> keys = reverse ? run.keys().reversed() : run.keys();
    same(
        rows(f.succeed(f.stack.raw().scan(request)).getKvsList()),
        expected(keys, request.getKeyOnly(), request.getLimit()),
        () -> "raw scan " + request);
  }

  private void batchScan(Run run) {
    RawBatchScanRequest request =
        RawBatchScanRequest.newBuilder()
            .setContext(context())
            .addRanges(run.toProto())
            .setEachLimit(1 + f.random.nextInt(40))
            .build();
    same(
        rows(f.succeed(f.stack.raw().batchScan(request)).getKvsList()),
        expected(run.keys(), false, request.getEachLimit()),
        () -> "raw batch scan " + request);
  }

  private void checksum(Run run) {
    RawChecksumRequest request =
        RawChecksumRequest.newBuilder().setContext(context()).addRanges(run.toProto()).build();
    RawChecksumResponse sum = f.succeed(f.stack.raw().checksum(request));
    List<String> rows = expected(run.keys(), false, run.keys().size());
    same(
        List.of(sum.getTotalKvs(), sum.getChecksum()),
        List.of((long) rows.size(), ScanChecks.checksumOf(rows)),
        () -> "raw checksum of " + run);
  }

  private void backup(Run run) {
    KeyRange range = new KeyRange(bytes(run.start()), bytes(run.end()));
    try (RegionSnapshot snapshot = f.stack.regionSnapshot()) {
      same(
          rows(BackupProbe.raw(snapshot, f.api, range, f.model.wallSeconds())),
          expected(run.keys(), false, run.keys().size()),
          () -> "raw backup of " + run);
    }
  }

  private void ttl(String key) {
    RawGetKeyTTLRequest request =
        RawGetKeyTTLRequest.newBuilder().setContext(context()).setKey(wire(key)).build();
    RawGetKeyTTLResponse response = f.succeed(f.stack.raw().getKeyTtl(request));
    Long expected =
        f.model.rawValue(key) == null
            ? null
            : Math.max(0, f.model.raw.get(key).expireSeconds() - f.model.wallSeconds());
    assertThat(response.getNotFound() ? null : (Long) response.getTtl())
        .as("TTL of %s", key)
        .isEqualTo(expected);
  }

  private List<String> expected(List<String> keys, boolean keyOnly, int limit) {
    return keys.stream()
        .filter(key -> f.model.rawValue(key) != null)
        .limit(limit)
        .map(key -> View.row(key, keyOnly ? "" : f.model.rawValue(key), 0))
        .toList();
  }
}
