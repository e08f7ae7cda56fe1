package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.version;
import static io.rutile.verify.engine.KeySpace.wire;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.proto.kvrpcpb.MvccWrite;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.txn.mvcc.MvccInfos;
import io.rutile.txn.mvcc.RangeProperties;
import io.rutile.verify.engine.KeySpace.KeyRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Compares the transactional read RPCs with the model. */
record ReadChecks(Fixture fixture) {
  void checkSample() {
    for (int i = 0; i < 2; i++) {
      checkScan(
          fixture.oneIn(2) ? fixture.txnKeys.all() : fixture.txnKeys.run(fixture.random, 60),
          View.draw(fixture));
    }
    checkGets(
        fixture.txnKeys.run(fixture.random, 8).keys(),
        View.draw(fixture).withCommitTs(fixture.oneIn(4)));
    KeyRun run = fixture.oneIn(4) ? fixture.txnKeys.all() : fixture.txnKeys.run(fixture.random, 60);
    checkBatchGet(
        fixture.maybeShuffle(fixture.randomSubset(run.keys())),
        View.draw(fixture).withCommitTs(fixture.oneIn(4)));
    if (fixture.oneIn(4)) {
      checkScanLock(fixture.txnKeys.run(fixture.random, 80));
      checkMvccProperties(fixture.txnKeys.run(fixture.random, 20));
      checkMvccInfo(fixture.txnKeys.run(fixture.random, 1).start());
    }
  }

  void checkAll() {
    for (long readTs : List.of(fixture.model.safePoint(), fixture.model.now())) {
      checkBatchGet(fixture.txnKeys.all().keys(), View.at(fixture.model, readTs));
      checkScan(fixture.txnKeys.all(), View.at(fixture.model, readTs));
    }
  }

  /** Reads the keys individually, or as one batch of commands. */
  private void checkGets(List<String> keys, View view) {
    GetRequest.Builder request =
        GetRequest.newBuilder()
            .setContext(view.context())
            .setVersion(view.readTs())
            .setNeedCommitTs(view.needCommitTs());
    List<GetRequest> requests =
        keys.stream().map(key -> request.setKey(wire(key)).build()).toList();
    List<GetResponse> responses =
        fixture.oneIn(2)
            ? fixture.stack.awaitFrame(requests, fixture.stack.txn()::getAll)
            : requests.stream()
                .map(get -> fixture.stack.await(fixture.stack.txn().get(get)))
                .toList();
    List<String> found = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      GetResponse response = responses.get(i);
      if (response.hasError()) {
        found.add(Fixture.describe(response.getError()));
      } else if (!response.getNotFound()) {
        found.add(View.row(keys.get(i), text(response.getValue()), response.getCommitTs()));
      }
    }
    compareByKey("gets", keys, view, found);
  }

  private void checkBatchGet(List<String> keys, View view) {
    BatchGetRequest request =
        BatchGetRequest.newBuilder()
            .setContext(view.context())
            .setVersion(view.readTs())
            .setNeedCommitTs(view.needCommitTs())
            .addAllKeys(wire(keys))
            .build();
    compareByKey(
        "batch get",
        keys,
        view,
        rows(fixture.awaitSuccess(fixture.stack.txn().batchGet(request)).getPairsList()));
  }

  private static void compareByKey(
      String description, List<String> keys, View view, List<String> found) {
    List<String> expected = new ArrayList<>();
    for (String key : keys) {
      boolean conflicted = view.mayConflict(key) && found.contains(key + " conflict");
      expected.addAll(conflicted ? List.of(key + " conflict") : view.rows(List.of(key), false));
    }
    assertSameResults(found, expected, () -> description + " of " + keys.size() + " keys " + view);
  }

  private void checkScan(KeyRun run, View view) {
    boolean reverse = fixture.oneIn(3);
    boolean keyOnly = fixture.oneIn(6);
    boolean unbounded =
        run.equals(fixture.txnKeys.all()) && fixture.api == APIVersion.V1 && fixture.oneIn(2);
    int sampleStep = fixture.oneIn(12) ? 1 + fixture.random.nextInt(3) : 0;
    int limit = fixture.oneIn(3) ? 1 + fixture.random.nextInt(40) : 999;
    ScanRequest request =
        ScanRequest.newBuilder()
            .setContext(view.context())
            .setStartKey(wire(unbounded ? "" : reverse ? run.end() : run.start()))
            .setEndKey(wire(unbounded ? "" : reverse ? run.start() : run.end()))
            .setReverse(reverse)
            .setKeyOnly(keyOnly)
            .setSampleStep(sampleStep)
            .setLimit(limit)
            .setVersion(view.readTs())
            .build();
    ScanResponse response = fixture.stack.await(fixture.stack.txn().scan(request));
    if (response.getError().hasConflict()
        && view.mayConflict(text(response.getError().getConflict().getKey()))) {
      return;
    }
    List<String> all =
        (sampleStep == 0 ? view : view.withoutLocks())
            .rows(reverse ? run.keys().reversed() : run.keys(), keyOnly);
    List<String> expected =
        IntStream.range(0, all.size())
            .filter(i -> sampleStep == 0 || i % sampleStep == 0)
            .limit(limit)
            .mapToObj(all::get)
            .toList();
    assertSameResults(rows(response.getPairsList()), expected, () -> "scan " + request);
  }

  private void checkScanLock(KeyRun run) {
    long maxVersion = fixture.model.now() - fixture.random.nextInt(20);
    int limit = fixture.oneIn(3) ? 1 + fixture.random.nextInt(10) : 0;
    ScanLockRequest request =
        ScanLockRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartKey(wire(run.start()))
            .setEndKey(wire(run.end()))
            .setMaxVersion(maxVersion)
            .setLimit(limit)
            .build();
    List<String> found = new ArrayList<>();
    for (LockInfo lock :
        fixture.awaitSuccess(fixture.stack.txn().scanLock(request)).getLocksList()) {
      int holders = Math.max(1, lock.getSharedLockInfosCount());
      found.addAll(Collections.nCopies(holders, text(lock.getKey())));
    }
    List<String> expected =
        run.keys().stream()
            .flatMap(key ->
                fixture.model.locks(key).headMap(maxVersion, true).keySet().stream().map(_ -> key))
            .limit(limit == 0 ? Long.MAX_VALUE : limit)
            .toList();
    assertSameResults(found, expected, () -> "lock scan " + request);
  }

  /** The MVCC debug RPCs must list at least the versions above the safe point. */
  private void checkMvccInfo(String key) {
    MvccGetByKeyRequest request =
        MvccGetByKeyRequest.newBuilder().setContext(CONTEXT).setKey(wire(key)).build();
    List<MvccInfo> listings = new ArrayList<>();
    listings.add(fixture.awaitSuccess(fixture.stack.txn().mvccGetByKey(request)).getInfo());
    byte[] dataKey = KeyCodec.dataKey(KeyCodec.encode(bytes(key)));
    try (EngineSnapshot snapshot = fixture.stack.engine.snapshot()) {
      MvccInfos.scan(
          snapshot,
          dataKey,
          version(fixture.txnKeys.all().end(), 0),
          MemoryAccount.UNLIMITED,
          (listed, info) -> Arrays.equals(listed, dataKey) && listings.add(info));
    }
    Set<Long> expected =
        fixture.model.versions(key).tailMap(fixture.model.safePoint(), false).keySet();
    assertThat(listings.size() == 2 || expected.isEmpty()).as("%s is listed", key).isTrue();
    for (MvccInfo listing : listings) {
      List<Long> found =
          listing.getWritesList().reversed().stream()
              .filter(write -> write.getType() == Op.Put || write.getType() == Op.Del)
              .map(MvccWrite::getCommitTs)
              .filter(commitTs -> commitTs > fixture.model.safePoint())
              .toList();
      assertSameResults(found, List.copyOf(expected), () -> "versions of " + key);
    }
  }

  /** A range's MVCC properties must count at least the versions that GC has to keep. */
  private void checkMvccProperties(KeyRun run) {
    Map<String, String> found =
        RangeProperties.of(fixture.stack.engine, version(run.start(), -1), version(run.end(), -1));
    long safePoint = fixture.model.safePoint();
    long newest = run.keys().stream().mapToLong(fixture.model::newestRecordTs).max().orElseThrow();
    assertThat(Math.max(safePoint, Long.parseLong(found.get("mvcc.max_ts"))))
        .isEqualTo(Math.max(safePoint, newest));
    assertThat(Long.parseLong(found.get("mvcc.num_rows")))
        .isBetween(
            run.keys().stream().filter(key -> fixture.model.value(key) != null).count(),
            (long) run.keys().size());
  }

  static List<String> rows(List<KvPair> pairs) {
    return pairs.stream()
        .map(pair ->
            pair.hasError()
                ? Fixture.describe(pair.getError())
                : View.row(text(pair.getKey()), text(pair.getValue()), pair.getCommitTs()))
        .toList();
  }

  /** Reports only the first difference, since the lists are long. */
  static <T> void assertSameResults(List<T> found, List<T> expected, Supplier<String> description) {
    int index = Arrays.mismatch(found.toArray(), expected.toArray());
    if (index >= 0) {
      throw new AssertionError(
          "%s: result %d is %s, but should be %s"
              .formatted(
                  description.get().replaceAll("\\s+", " "),
                  index,
                  index < found.size() ? found.get(index) : "missing",
                  index < expected.size() ? expected.get(index) : "missing")
              .replaceAll("\\.{9,}", "..."));
    }
  }
}
