package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests batched raw gets and gets served from the row cache. */
class RawGetAllTest {
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();

  private TestStorage store = new TestStorage(APIVersion.V1);

  @AfterEach
  void close() {
    store.close();
  }

  private RawKv raw() {
    return store.storage().raw();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private void put(String key, String value) {
    put(key, value, 0);
  }

  private void put(String key, String value, long ttl) {
    RawPutRequest request =
        RawPutRequest.newBuilder()
            .setContext(CONTEXT)
            .setKey(bytes(key))
            .setValue(bytes(value))
            .setTtl(ttl)
            .build();
    assertThat(await(raw().put(request))).isEqualTo(RawPutResponse.getDefaultInstance());
  }

  private RawGetResponse get(String key) {
    return await(
        raw().get(RawGetRequest.newBuilder().setContext(CONTEXT).setKey(bytes(key)).build()));
  }

  @Test
  void batchedGetsAreAnsweredByIndex() throws InterruptedException {
    put("a", "1");
    put("b", "2");
    Context unknown = CONTEXT.toBuilder().setRegionId(77).build();
    RawGetRequest.Builder get = RawGetRequest.newBuilder().setContext(CONTEXT);
    List<RawGetRequest> requests =
        List.of(
            get.setKey(bytes("b")).build(),
            get.setKey(bytes("a")).setContext(unknown).build(),
            get.setKey(bytes("nope")).setContext(CONTEXT).build(),
            get.setKey(bytes("a")).build(),
            get.setKey(bytes("a")).setCf("bad").build());
    RawGetResponse[] responses = new RawGetResponse[requests.size()];
    CountDownLatch done = new CountDownLatch(responses.length);
    raw()
        .getAll(
            requests.stream().map(RawGet::of).toList(),
            (indexes, batch) -> {
              for (int i = 0; i < indexes.length; i++) {
                responses[indexes[i]] = batch.get(i);
                done.countDown();
              }
            });
    assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
    assertThat(responses[0].getValue()).isEqualTo(bytes("2"));
    assertThat(responses[1].getRegionError().hasRegionNotFound()).isTrue();
    assertThat(responses[2].getNotFound()).isTrue();
    assertThat(responses[3].getValue()).isEqualTo(bytes("1"));
    assertThat(responses[4].getError()).contains("invalid cf");
  }

  @Test
  void aCachedRowIsServedOnTheCallingThreadUntilItIsWritten() {
    put("a", "1");
    assertThat(get("a").getValue()).isEqualTo(bytes("1"));
    assertThat(getInline("a")).isEqualTo(RawGetResponse.newBuilder().setValue(bytes("1")).build());
    assertThat(store.raftKv().hits()).isOne();
    assertThat(getInline("b")).isNull();
    put("a", "2");
    assertThat(getInline("a")).isNull();
    assertThat(get("a").getValue()).isEqualTo(bytes("2"));
    assertThat(getInline("a")).isNotNull();
    store.raftKv().setLeased(false);
    assertThat(getInline("a")).isNull();
  }

  @Test
  void aCachedRowExpires() {
    store.close();
    store = new TestStorage(APIVersion.V1TTL);
    put("a", "1", 10);
    assertThat(get("a").getValue()).isEqualTo(bytes("1"));
    assertThat(getInline("a")).isEqualTo(RawGetResponse.newBuilder().setValue(bytes("1")).build());
    store.clock().advanceNanos(TimeUnit.SECONDS.toNanos(10));
    assertThat(getInline("a")).isEqualTo(RawGetResponse.newBuilder().setNotFound(true).build());
  }

  /** Returns the response if it is produced on the calling thread, otherwise null. */
  private @Nullable RawGetResponse getInline(String key) {
    Thread caller = Thread.currentThread();
    AtomicReference<@Nullable RawGetResponse> inlineResponse = new AtomicReference<>();
    raw()
        .getAll(
            List.of(new RawGet(CONTEXT, bytes(key).toByteArray(), "")),
            (indexes, responses) -> {
              if (Thread.currentThread() == caller) {
                inlineResponse.set(responses.getFirst());
              }
            });
    return inlineResponse.get();
  }
}
