package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.wire;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.verify.engine.KeySpace.Run;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Compares reads of every kind with the model. */
record ReadChecks(StackUnderTest stack, StoreModel model, SplittableRandom random) {
  /** Mostly current reads, which fill the indexes, and older ones, which must not be misled. */
  void some() {
    for (int i = 0; i < 3; i++) {
      scan(random.nextBoolean() ? KeySpace.TXN.all() : KeySpace.TXN.run(random, 60), readTs());
    }
    KeySpace.TXN.run(random, 8).keys().forEach(key -> get(key, readTs()));
    batchGet(KeySpace.TXN.run(random, 30), readTs());
    KeySpace.RAW.run(random, 8).keys().forEach(this::rawGet);
    rawScan(KeySpace.RAW.run(random, 40));
  }

  void everything() {
    for (long readTs : List.of(model.safePoint(), model.now())) {
      batchGet(KeySpace.TXN.all(), readTs);
      scan(KeySpace.TXN.all(), readTs);
    }
    rawScan(KeySpace.RAW.all());
  }

  private long readTs() {
    return switch (random.nextInt(4)) {
      case 0 -> random.nextLong(model.safePoint(), model.now() + 1);
      case 1 -> Math.max(model.safePoint(), model.now() - random.nextInt(12));
      default -> model.now();
    };
  }

  private Context context() {
    return CONTEXT.toBuilder().setNotFillCache(random.nextInt(8) == 0).build();
  }

  private void get(String key, long readTs) {
    GetRequest.Builder request = GetRequest.newBuilder().setContext(context()).setKey(wire(key));
    GetResponse response = stack.await(stack.txn().get(request.setVersion(readTs).build()));
    String found = response.getNotFound() ? null : response.getValue().toStringUtf8();
    assertThat(response.getError().hasLocked() ? StoreModel.LOCKED : found)
        .as("get of %s at %s", key, readTs)
        .isEqualTo(model.read(key, readTs));
  }

  private void batchGet(Run run, long readTs) {
    BatchGetRequest.Builder request = BatchGetRequest.newBuilder().setContext(context());
    run.keys().forEach(key -> request.addKeys(wire(key)));
    assertThat(
            text(
                stack
                    .await(stack.txn().batchGet(request.setVersion(readTs).build()))
                    .getPairsList()))
        .as("batch get at %s", readTs)
        .containsExactlyInAnyOrderElementsOf(
            expected(run.keys(), key -> model.read(key, readTs), 999));
  }

  private void scan(Run run, long readTs) {
    boolean reverse = random.nextInt(4) == 0;
    int limit = random.nextInt(4) == 0 ? 1 + random.nextInt(10) : 999;
    ScanRequest request =
        ScanRequest.newBuilder()
            .setContext(context())
            .setStartKey(wire(reverse ? run.end() : run.start()))
            .setEndKey(wire(reverse ? run.start() : run.end()))
            .setReverse(reverse)
            .setLimit(limit)
            .setVersion(readTs)
            .build();
    List<String> keys = reverse ? run.keys().reversed() : run.keys();
    assertThat(text(stack.await(stack.txn().scan(request)).getPairsList()))
        .as("scan of [%s, %s) at %s, reverse %s", run.start(), run.end(), readTs, reverse)
        .containsExactlyElementsOf(expected(keys, key -> model.read(key, readTs), limit));
  }

  void rawGet(String key) {
    RawGetResponse response =
        stack.await(
            stack
                .raw()
                .get(RawGetRequest.newBuilder().setContext(context()).setKey(wire(key)).build()));
    assertThat(response.getNotFound() ? null : response.getValue().toStringUtf8())
        .as("raw get of %s", key)
        .isEqualTo(model.raw.get(key));
  }

  private void rawScan(Run run) {
    boolean reverse = random.nextInt(4) == 0;
    RawScanRequest request =
        RawScanRequest.newBuilder()
            .setContext(context())
            .setStartKey(wire(reverse ? run.end() : run.start()))
            .setEndKey(wire(reverse ? run.start() : run.end()))
            .setReverse(reverse)
            .setLimit(999)
            .build();
    assertThat(text(stack.await(stack.raw().scan(request)).getKvsList()))
        .as("raw scan of [%s, %s), reverse %s", run.start(), run.end(), reverse)
        .containsExactlyElementsOf(
            expected(reverse ? run.keys().reversed() : run.keys(), model.raw::get, 999));
  }

  private static List<String> expected(
      List<String> keys, Function<String, @Nullable String> read, int limit) {
    return keys.stream()
        .filter(key -> read.apply(key) != null)
        .limit(limit)
        .map(key -> key + "=" + read.apply(key))
        .toList();
  }

  private static List<String> text(List<KvPair> pairs) {
    return pairs.stream()
        .map(pair ->
            pair.getError().hasLocked()
                ? pair.getError().getLocked().getKey().toStringUtf8() + "=" + StoreModel.LOCKED
                : pair.getKey().toStringUtf8() + "=" + pair.getValue().toStringUtf8())
        .toList();
  }
}
