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
import io.rutile.verify.engine.KeySpace.Run;
import java.util.List;
import java.util.Objects;

/** Applies RawKV writes of every kind to the store and to the model. */
final class RawWrites {
  private final Fixture f;
  private final int ttlPercent;
  private final int maxTtlSeconds;

  RawWrites(Fixture f) {
    this.f = f;
    ttlPercent = f.api == APIVersion.V1 ? 0 : f.pick(List.of(50, 100, 100));
    maxTtlSeconds = f.pick(List.of(2, 8, 40));
  }

  long drawTtlSeconds() {
    return f.random.nextInt(100) < ttlPercent ? 1 + f.random.nextInt(maxTtlSeconds) : 0;
  }

  void write() {
    Run run = f.rawKeys.run(f.random, 20);
    switch (f.random.nextInt(16)) {
      case 0 -> deleteRange(run);
      case 1, 2 -> delete(run.keys());
      case 3, 4, 5 -> putFrame(run.keys());
      case 6, 7, 8 -> batchPut(run.keys());
      default -> run.keys().forEach(this::writeOne);
    }
  }

  /** Overwrites a few keys up to hundreds of times. */
  void age() {
    List<String> keys = f.rawKeys.run(f.random, 3).keys();
    for (int left = f.random.nextInt(200); left > 0; left--) {
      if (f.oneIn(4)) {
        delete(keys);
      } else {
        batchPut(keys);
      }
    }
  }

  private void writeOne(String key) {
    if (f.oneIn(2)) {
      new RawChecks(f).gets(List.of(key)); // A put writes through to a cached row.
    }
    switch (f.random.nextInt(5)) {
      case 0 -> delete(List.of(key));
      case 1 -> compareAndSwap(key);
      default -> put(key);
    }
    if (f.oneIn(2)) {
      new RawChecks(f).gets(List.of(key));
    }
  }

  private void put(String key) {
    RawPut put = newPut(key);
    f.succeed(
        f.stack
            .raw()
            .put(
                RawPutRequest.newBuilder()
                    .setContext(f.rawContext)
                    .setKey(wire(key))
                    .setValue(ByteString.copyFrom(put.value()))
                    .setTtl(put.ttl())
                    .build()));
  }

  private void putFrame(List<String> keys) {
    List<RawPut> puts = keys.stream().map(this::newPut).toList();
    assertThat(f.stack.awaitFrame(puts, f.stack.raw()::putAll))
        .containsOnly(RawPutResponse.getDefaultInstance());
  }

  private void batchPut(List<String> keys) {
    RawBatchPutRequest.Builder request = RawBatchPutRequest.newBuilder().setContext(f.rawContext);
    for (String key : keys) {
      RawPut put = newPut(key);
      request.addTtls(put.ttl());
      request.addPairsBuilder().setKey(wire(key)).setValue(ByteString.copyFrom(put.value()));
    }
    f.succeed(f.stack.raw().batchPut(request.build()));
  }

  /** Creates a put and applies it to the model. */
  private RawPut newPut(String key) {
    String value = f.newValue();
    long ttl = drawTtlSeconds();
    f.model.putRaw(key, value, ttl);
    return new RawPut(f.rawContext, bytes(key), bytes(value), "", ttl);
  }

  private void compareAndSwap(String key) {
    String current = f.model.rawValue(key);
    String guess = f.oneIn(4) ? null : current;
    String value = f.newValue();
    RawCASRequest request =
        RawCASRequest.newBuilder()
            .setContext(f.rawContext)
            .setKey(wire(key))
            .setValue(wire(value))
            .setTtl(drawTtlSeconds())
            .setPreviousNotExist(guess == null)
            .setPreviousValue(wire(guess == null ? "" : guess))
            .build();
    RawCASResponse response = f.succeed(f.stack.raw().compareAndSwap(request));
    assertThat(response.getPreviousNotExist() ? null : text(response.getPreviousValue()))
        .as("previous value of %s", key)
        .isEqualTo(current);
    assertThat(response.getSucceed()).isEqualTo(Objects.equals(guess, current));
    if (response.getSucceed()) {
      f.model.putRaw(key, value, request.getTtl());
    }
  }

  private void delete(List<String> keys) {
    if (keys.size() == 1) {
      RawDeleteRequest.Builder request = RawDeleteRequest.newBuilder().setContext(f.rawContext);
      f.succeed(f.stack.raw().delete(request.setKey(wire(keys.getFirst())).build()));
    } else {
      RawBatchDeleteRequest.Builder request =
          RawBatchDeleteRequest.newBuilder().setContext(f.rawContext);
      f.succeed(f.stack.raw().batchDelete(request.addAllKeys(wire(keys)).build()));
    }
    keys.forEach(f.model.raw::remove);
  }

  private void deleteRange(Run run) {
    RawDeleteRangeRequest request =
        RawDeleteRangeRequest.newBuilder()
            .setContext(f.rawContext)
            .setStartKey(wire(run.start()))
            .setEndKey(wire(run.end()))
            .build();
    f.succeed(f.stack.raw().deleteRange(request));
    f.model.raw.subMap(run.start(), run.end()).clear();
  }
}
