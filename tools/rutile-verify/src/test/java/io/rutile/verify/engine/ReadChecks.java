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
import io.rutile.verify.engine.KeySpace.Run;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Compares the transactional read RPCs with the model. */
record ReadChecks(Fixture f) {
  void some() {
    for (int i = 0; i < 2; i++) {
      scan(f.oneIn(2) ? f.txnKeys.all() : f.txnKeys.run(f.random, 60), View.draw(f));
    }
    gets(f.txnKeys.run(f.random, 8).keys(), View.draw(f).withCommitTs(f.oneIn(4)));
    Run run = f.oneIn(4) ? f.txnKeys.all() : f.txnKeys.run(f.random, 60);
    batchGet(f.inAnyOrder(f.someOf(run.keys())), View.draw(f).withCommitTs(f.oneIn(4)));
    if (f.oneIn(4)) {
      scanLocks(f.txnKeys.run(f.random, 80));
      countVersions(f.txnKeys.run(f.random, 20));
      listVersions(f.txnKeys.run(f.random, 1).start());
    }
  }

  void everything() {
    for (long readTs : List.of(f.model.safePoint(), f.model.now())) {
      batchGet(f.txnKeys.all().keys(), View.at(f.model, readTs));
      scan(f.txnKeys.all(), View.at(f.model, readTs));
    }
  }

  /** Reads the keys individually, or as one batch of commands. */
  private void gets(List<String> keys, View view) {
    GetRequest.Builder request =
        GetRequest.newBuilder()
            .setContext(view.context())
            .setVersion(view.readTs())
            .setNeedCommitTs(view.needCommitTs());
    List<GetRequest> requests =
        keys.stream().map(key -> request.setKey(wire(key)).build()).toList();
    List<GetResponse> responses =
        f.oneIn(2)
            ? f.stack.awaitFrame(requests, f.stack.txn()::getAll)
            : requests.stream().map(one -> f.stack.await(f.stack.txn().get(one))).toList();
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

  private void batchGet(List<String> keys, View view) {
    BatchGetRequest request =
        BatchGetRequest.newBuilder()
            .setContext(view.context())
            .setVersion(view.readTs())
            .setNeedCommitTs(view.needCommitTs())
            .addAllKeys(wire(keys))
            .build();
    compareByKey(
        "batch get", keys, view, rows(f.succeed(f.stack.txn().batchGet(request)).getPairsList()));
  }

  private static void compareByKey(String what, List<String> keys, View view, List<String> found) {
    List<String> expected = new ArrayList<>();
    for (String key : keys) {
      boolean refused = view.mayConflict(key) && found.contains(key + " conflict");
      expected.addAll(refused ? List.of(key + " conflict") : view.rows(List.of(key), false));
    }
    same(found, expected, () -> what + " of " + keys.size() + " keys " + view);
  }

  private void scan(Run run, View view) {
    boolean reverse = f.oneIn(3);
    boolean keyOnly = f.oneIn(6);
    boolean unbounded = run.equals(f.txnKeys.all()) && f.api == APIVersion.V1 && f.oneIn(2);
    int sampleStep = f.oneIn(12) ? 1 + f.random.nextInt(3) : 0;
    int limit = f.oneIn(3) ? 1 + f.random.nextInt(40) : 999;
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
    ScanResponse response = f.stack.await(f.stack.txn().scan(request));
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
    same(rows(response.getPairsList()), expected, () -> "scan " + request);
  }

  private void scanLocks(Run run) {
    long maxVersion = f.model.now() - f.random.nextInt(20);
    int limit = f.oneIn(3) ? 1 + f.random.nextInt(10) : 0;
    ScanLockRequest request =
        ScanLockRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartKey(wire(run.start()))
            .setEndKey(wire(run.end()))
            .setMaxVersion(maxVersion)
            .setLimit(limit)
            .build();
    List<String> found = new ArrayList<>();
    for (LockInfo lock : f.succeed(f.stack.txn().scanLock(request)).getLocksList()) {
      int holders = Math.max(1, lock.getSharedLockInfosCount());
      found.addAll(Collections.nCopies(holders, text(lock.getKey())));
    }
    List<String> expected =
        run.keys().stream()
            .flatMap(
                key -> f.model.locks(key).headMap(maxVersion, true).keySet().stream().map(_ -> key))
            .limit(limit == 0 ? Long.MAX_VALUE : limit)
            .toList();
    same(found, expected, () -> "lock scan " + request);
  }

  /** The MVCC debug RPCs must list at least the versions above the safe point. */
  private void listVersions(String key) {
    MvccGetByKeyRequest request =
        MvccGetByKeyRequest.newBuilder().setContext(CONTEXT).setKey(wire(key)).build();
    List<MvccInfo> listings = new ArrayList<>();
    listings.add(f.succeed(f.stack.txn().mvccGetByKey(request)).getInfo());
    byte[] dataKey = KeyCodec.dataKey(KeyCodec.encode(bytes(key)));
    try (EngineSnapshot snapshot = f.stack.engine.snapshot()) {
      MvccInfos.scan(
          snapshot,
          dataKey,
          version(f.txnKeys.all().end(), 0),
          MemoryAccount.UNLIMITED,
          (listed, info) -> Arrays.equals(listed, dataKey) && listings.add(info));
    }
    Set<Long> expected = f.model.versions(key).tailMap(f.model.safePoint(), false).keySet();
    assertThat(listings.size() == 2 || expected.isEmpty()).as("%s is listed", key).isTrue();
    for (MvccInfo listing : listings) {
      List<Long> found =
          listing.getWritesList().reversed().stream()
              .filter(write -> write.getType() == Op.Put || write.getType() == Op.Del)
              .map(MvccWrite::getCommitTs)
              .filter(commitTs -> commitTs > f.model.safePoint())
              .toList();
      same(found, List.copyOf(expected), () -> "versions of " + key);
    }
  }

  /** A range's MVCC properties must count at least the versions that GC has to keep. */
  private void countVersions(Run run) {
    Map<String, String> found =
        RangeProperties.of(f.stack.engine, version(run.start(), -1), version(run.end(), -1));
    long safePoint = f.model.safePoint();
    long newest = run.keys().stream().mapToLong(f.model::newestRecordTs).max().orElseThrow();
    assertThat(Math.max(safePoint, Long.parseLong(found.get("mvcc.max_ts"))))
        .isEqualTo(Math.max(safePoint, newest));
    assertThat(Long.parseLong(found.get("mvcc.num_rows")))
        .isBetween(
            run.keys().stream().filter(key -> f.model.value(key) != null).count(),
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
  static <T> void same(List<T> found, List<T> expected, Supplier<String> what) {
    int at = Arrays.mismatch(found.toArray(), expected.toArray());
    if (at >= 0) {
      throw new AssertionError(
          "%s: result %d is %s, but should be %s"
              .formatted(
                  what.get().replaceAll("\\s+", " "),
                  at,
                  at < found.size() ? found.get(at) : "missing",
                  at < expected.size() ? expected.get(at) : "missing")
              .replaceAll("\\.{9,}", "..."));
    }
  }
}
