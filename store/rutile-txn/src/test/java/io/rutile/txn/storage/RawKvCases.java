package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLRequest;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;

/** Base class for raw KV tests: a store per test, and helpers that call its facade. */
abstract class RawKvCases {
  TestStorage store = new TestStorage(APIVersion.V1);
  APIVersion version = APIVersion.V1;

  void open(APIVersion newVersion) {
    store.close();
    version = newVersion;
    store = new TestStorage(newVersion);
  }

  @AfterEach
  void close() {
    store.close();
  }

  RawKv raw() {
    return store.storage().raw();
  }

  Context context() {
    return Context.newBuilder()
        .setRegionId(SingleEngineKv.REGION_ID)
        .setApiVersion(version == APIVersion.V2 ? APIVersion.V2 : APIVersion.V1)
        .build();
  }

  /** The key as a client of the current API version sends it. */
  ByteString key(String name) {
    return ByteString.copyFromUtf8(version == APIVersion.V2 ? "r\0\0\0" + name : name);
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  RawPutResponse put(String key, String value, long ttl) {
    return await(
        raw()
            .put(
                RawPutRequest.newBuilder()
                    .setContext(context())
                    .setKey(key(key))
                    .setValue(bytes(value))
                    .setTtl(ttl)
                    .build()));
  }

  void put(String key, String value) {
    assertThat(put(key, value, 0)).isEqualTo(RawPutResponse.getDefaultInstance());
  }

  RawGetResponse get(String key) {
    return await(
        raw().get(RawGetRequest.newBuilder().setContext(context()).setKey(key(key)).build()));
  }

  String value(String key) {
    RawGetResponse response = get(key);
    assertThat(response.getError()).isEmpty();
    assertThat(response.hasRegionError()).isFalse();
    return response.getNotFound() ? null : response.getValue().toStringUtf8();
  }

  void delete(String key) {
    await(
        raw().delete(RawDeleteRequest.newBuilder().setContext(context()).setKey(key(key)).build()));
  }

  RawScanRequest.Builder scanOf(String start, String end, int limit) {
    return RawScanRequest.newBuilder()
        .setContext(context())
        .setStartKey(key(start))
        .setEndKey(key(end))
        .setLimit(limit);
  }

  List<String> scan(RawScanRequest.Builder request) {
    return asStrings(await(raw().scan(request.build())).getKvsList());
  }

  List<String> asStrings(List<KvPair> pairs) {
    List<String> strings = new ArrayList<>();
    int skip = key("").size();
    for (KvPair pair : pairs) {
      assertThat(pair.hasError()).as(pair.getError().getAbort()).isFalse();
      strings.add(
          pair.getKey().substring(skip).toStringUtf8() + "=" + pair.getValue().toStringUtf8());
    }
    return strings;
  }

  RawGetKeyTTLResponse ttl(String key) {
    return await(
        raw()
            .getKeyTtl(
                RawGetKeyTTLRequest.newBuilder().setContext(context()).setKey(key(key)).build()));
  }

  RawCASRequest.Builder cas(String key, String value) {
    return RawCASRequest.newBuilder().setContext(context()).setKey(key(key)).setValue(bytes(value));
  }

  RawCASResponse run(RawCASRequest.Builder request) {
    return await(raw().compareAndSwap(request.build()));
  }
}
