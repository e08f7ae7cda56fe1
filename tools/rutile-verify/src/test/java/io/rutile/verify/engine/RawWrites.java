package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.txn.raw.RawPut;
import io.rutile.verify.engine.KeySpace.KeyRun;
import java.util.List;
import java.util.Objects;

/** Applies RawKV writes of every kind to the store and to the model. */
final class RawWrites {
  private final Fixture fixture;
  private final int ttlPercent;
  private final int maxTtlSeconds;

  RawWrites(Fixture fixture) {
    this.fixture = fixture;
    ttlPercent = fixture.api == APIVersion.V1 ? 0 : fixture.pick(List.of(50, 100, 100));
    maxTtlSeconds = fixture.pick(List.of(2, 8, 40));
  }

  long drawTtlSeconds() {
    return fixture.random.nextInt(100) < ttlPercent ? 1 + fixture.random.nextInt(maxTtlSeconds) : 0;
  }

  void write() {
    KeyRun run = fixture.rawKeys.run(fixture.random, 20);
    switch (fixture.random.nextInt(16)) {
      case 0 -> deleteRange(run);
      case 1, 2 -> delete(run.keys());
      case 3, 4, 5 -> putFrame(run.keys());
      case 6, 7, 8 -> batchPut(run.keys());
      default -> run.keys().forEach(this::writeOne);
    }
  }

  /** Overwrites a few keys up to hundreds of times. */
  void overwriteRepeatedly() {
    List<String> keys = fixture.rawKeys.run(fixture.random, 3).keys();
    for (int remaining = fixture.random.nextInt(200); remaining > 0; remaining--) {
      if (fixture.oneIn(4)) {
        delete(keys);
      } else {
        batchPut(keys);
      }
    }
  }

  private void writeOne(String key) {
    if (fixture.oneIn(2)) {
      new RawChecks(fixture).checkGets(List.of(key)); // A put writes through to a cached row.
    }
    switch (fixture.random.nextInt(5)) {
      case 0 -> delete(List.of(key));
      case 1 -> compareAndSwap(key);
      default -> put(key);
    }
    if (fixture.oneIn(2)) {
      new RawChecks(fixture).checkGets(List.of(key));
    }
  }

  private void put(String key) {
    RawPut put = newPut(key);
    fixture.awaitSuccess(
        fixture
            .stack
            .raw()
            .put(
                RawPutRequest.newBuilder()
                    .setContext(fixture.rawContext)
                    .setKey(wire(key))
                    .setValue(ByteString.copyFrom(put.value()))
                    .setTtl(put.ttl())
                    .build()));
  }

  private void putFrame(List<String> keys) {
    List<RawPut> puts = keys.stream().map(this::newPut).toList();
    assertThat(fixture.stack.awaitFrame(puts, fixture.stack.raw()::putAll))
        .containsOnly(RawPutResponse.getDefaultInstance());
  }

  private void batchPut(List<String> keys) {
    RawBatchPutRequest.Builder request =
        RawBatchPutRequest.newBuilder().setContext(fixture.rawContext);
    for (String key : keys) {
      RawPut put = newPut(key);
      request.addTtls(put.ttl());
      request.addPairsBuilder().setKey(wire(key)).setValue(ByteString.copyFrom(put.value()));
    }
    fixture.awaitSuccess(fixture.stack.raw().batchPut(request.build()));
  }

  /** Creates a put and applies it to the model. */
  private RawPut newPut(String key) {
    String value = fixture.newValue();
    long ttl = drawTtlSeconds();
    fixture.model.putRaw(key, value, ttl);
    return new RawPut(fixture.rawContext, bytes(key), bytes(value), "", ttl);
  }

  private void compareAndSwap(String key) {
    String current = fixture.model.rawValue(key);
    String expected = fixture.oneIn(4) ? null : current;
    String value = fixture.newValue();
    RawCASRequest request =
        RawCASRequest.newBuilder()
            .setContext(fixture.rawContext)
            .setKey(wire(key))
            .setValue(wire(value))
            .setTtl(drawTtlSeconds())
            .setPreviousNotExist(expected == null)
            .setPreviousValue(wire(expected == null ? "" : expected))
            .build();
    RawCASResponse response = fixture.awaitSuccess(fixture.stack.raw().compareAndSwap(request));
    assertThat(response.getPreviousNotExist() ? null : text(response.getPreviousValue()))
        .as("previous value of %s", key)
        .isEqualTo(current);
    assertThat(response.getSucceed()).isEqualTo(Objects.equals(expected, current));
    if (response.getSucceed()) {
      fixture.model.putRaw(key, value, request.getTtl());
    }
  }

  private void delete(List<String> keys) {
    if (keys.size() == 1) {
      RawDeleteRequest.Builder request =
          RawDeleteRequest.newBuilder().setContext(fixture.rawContext);
      fixture.awaitSuccess(
          fixture.stack.raw().delete(request.setKey(wire(keys.getFirst())).build()));
    } else {
      RawBatchDeleteRequest.Builder request =
          RawBatchDeleteRequest.newBuilder().setContext(fixture.rawContext);
      fixture.awaitSuccess(fixture.stack.raw().batchDelete(request.addAllKeys(wire(keys)).build()));
    }
    keys.forEach(fixture.model.raw::remove);
  }

  private void deleteRange(KeyRun run) {
    RawDeleteRangeRequest request =
        RawDeleteRangeRequest.newBuilder()
            .setContext(fixture.rawContext)
            .setStartKey(wire(run.start()))
            .setEndKey(wire(run.end()))
            .build();
    fixture.awaitSuccess(fixture.stack.raw().deleteRange(request));
    fixture.model.raw.subMap(run.start(), run.end()).clear();
  }
}
