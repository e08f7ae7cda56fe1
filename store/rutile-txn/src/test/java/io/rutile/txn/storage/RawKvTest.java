package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.ChecksumAlgorithm;
import io.rutile.proto.kvrpcpb.CommandPri;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutResponse;
import io.rutile.proto.kvrpcpb.RawChecksumRequest;
import io.rutile.proto.kvrpcpb.RawChecksumResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRangeResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.txn.raw.Crc64;
import io.rutile.txn.raw.RawPut;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reads, writes and checksums of raw keys, in every API version. */
class RawKvTest extends RawKvCases {
  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r1PutGetDelete(APIVersion apiVersion) {
    open(apiVersion);
    assertThat(value("k")).isNull();
    put("k", "v");
    assertThat(value("k")).isEqualTo("v");
    put("k", "w");
    assertThat(value("k")).isEqualTo("w");
    delete("k");
    assertThat(value("k")).isNull();
    delete("k");
    put("k", "again");
    assertThat(value("k")).isEqualTo("again");
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r2EmptyValueIsAValue(APIVersion apiVersion) {
    open(apiVersion);
    put("k", "");
    assertThat(get("k").getNotFound()).isFalse();
    assertThat(get("k").getValue()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r3BatchPutAndGetInRequestOrder(APIVersion apiVersion) {
    open(apiVersion);
    RawBatchPutRequest.Builder puts = RawBatchPutRequest.newBuilder().setContext(context());
    for (String name : List.of("a", "b", "c")) {
      puts.addPairs(KvPair.newBuilder().setKey(key(name)).setValue(bytes(name + "1")));
    }
    assertThat(await(raw().batchPut(puts.build())))
        .isEqualTo(RawBatchPutResponse.getDefaultInstance());
    RawBatchGetRequest gets =
        RawBatchGetRequest.newBuilder()
            .setContext(context())
            .addAllKeys(List.of(key("c"), key("nope"), key("a"), key("b")))
            .build();
    assertThat(asStrings(await(raw().batchGet(gets)).getPairsList()))
        .containsExactly("c=c1", "a=a1", "b=b1");
    await(
        raw()
            .batchDelete(
                RawBatchDeleteRequest.newBuilder()
                    .setContext(context())
                    .addKeys(key("a"))
                    .addKeys(key("nope"))
                    .build()));
    assertThat(asStrings(await(raw().batchGet(gets)).getPairsList()))
        .containsExactly("c=c1", "b=b1");
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r3BatchedPutsAreAnsweredIndividually(APIVersion apiVersion) {
    open(apiVersion);
    Context context = context();
    List<RawPut> puts = new ArrayList<>();
    for (String name : List.of("a", "b", "x".repeat(1 << 20), "c", "a")) {
      puts.add(rawPut(context, name, name + puts.size()));
    }
    puts.add(rawPut(context.toBuilder().setRegionId(9).build(), "d", "elsewhere"));
    List<RawPutResponse> results = putAll(puts);
    assertThat(results.get(2).getError()).contains("key");
    assertThat(results.get(5).getRegionError().getRegionNotFound().getRegionId()).isEqualTo(9);
    assertThat(List.of(results.get(0), results.get(1), results.get(3), results.get(4)))
        .containsOnly(RawPutResponse.getDefaultInstance());
    assertThat(value("a")).isEqualTo("a4");
    assertThat(value("b")).isEqualTo("b1");
    assertThat(value("c")).isEqualTo("c3");
    assertThat(value("d")).isNull();
  }

  @Test
  void r3APutOutsideTheRegionDoesNotFailItsBatch() {
    store.close();
    store = new TestStorage(APIVersion.V1, key("b").toByteArray(), key("y").toByteArray());
    Context context = context();
    List<RawPutResponse> results =
        putAll(
            List.of(
                rawPut(context, "c", "1"), rawPut(context, "z", "2"), rawPut(context, "d", "3")));
    assertThat(results.get(0)).isEqualTo(RawPutResponse.getDefaultInstance());
    assertThat(results.get(1).getRegionError().getKeyNotInRegion().getKey()).isEqualTo(key("z"));
    assertThat(results.get(2)).isEqualTo(RawPutResponse.getDefaultInstance());
    assertThat(value("c")).isEqualTo("1");
    assertThat(value("d")).isEqualTo("3");
  }

  @Test
  void r3PutsOfAFailedProposalAreUndetermined() {
    store.raftKv().failNextProposal(new IllegalStateException("broken"));
    List<RawPutResponse> results =
        putAll(List.of(rawPut(context(), "a", "1"), rawPut(context(), "b", "2")));
    assertThat(results).allMatch(result -> result.getRegionError().hasUndeterminedResult());
  }

  private RawPut rawPut(Context context, String name, String value) {
    return new RawPut(context, key(name).toByteArray(), bytes(value).toByteArray(), "", 0);
  }

  /** Returns the responses in request order, and asserts that each arrives once. */
  private List<RawPutResponse> putAll(List<RawPut> puts) {
    Map<Integer, RawPutResponse> results = new ConcurrentHashMap<>();
    CountDownLatch pending = new CountDownLatch(puts.size());
    raw()
        .putAll(
            puts,
            (positions, responses) -> {
              for (int i = 0; i < positions.length; i++) {
                assertThat(results.put(positions[i], responses.get(i))).isNull();
                pending.countDown();
              }
            });
    org.awaitility.Awaitility.await().until(() -> pending.getCount() == 0);
    return IntStream.range(0, puts.size()).mapToObj(results::get).toList();
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r7DeleteRange(APIVersion apiVersion) {
    open(apiVersion);
    for (String name : List.of("a", "b", "c")) {
      put(name, "old");
      put(name, name);
    }
    RawDeleteRangeRequest.Builder request =
        RawDeleteRangeRequest.newBuilder().setContext(context()).setStartKey(key("a"));
    assertThat(await(raw().deleteRange(request.setEndKey(key("c")).build())).getError()).isEmpty();
    assertThat(scan(scanOf("a", "z", 9))).containsExactly("c=c");
  }

  /**
   * Clients send an empty end key for an open range, and split it at region boundaries themselves.
   */
  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL"})
  void anEmptyEndDeletesToTheEndOfTheLastRegion(APIVersion apiVersion) {
    open(apiVersion);
    List.of("a", "b", "c").forEach(name -> put(name, name));
    RawDeleteRangeRequest request =
        RawDeleteRangeRequest.newBuilder().setContext(context()).setStartKey(key("b")).build();
    assertThat(await(raw().deleteRange(request)))
        .isEqualTo(RawDeleteRangeResponse.getDefaultInstance());
    assertThat(scan(scanOf("a", "z", 9))).containsExactly("a=a");
    try (TestStorage first = new TestStorage(apiVersion, new byte[0], new byte[] {'m'})) {
      assertThat(await(first.storage().raw().deleteRange(request)).getRegionError())
          .matches(Error::hasKeyNotInRegion);
    }
  }

  @Test
  void anEmptyEndKeyIsRejectedInApiV2() {
    open(APIVersion.V2);
    put("a", "a");
    RawDeleteRangeRequest request =
        RawDeleteRangeRequest.newBuilder().setContext(context()).setStartKey(key("a")).build();
    assertThat(await(raw().deleteRange(request)).getError()).isNotEmpty();
    assertThat(value("a")).isEqualTo("a");
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V2"})
  void theKeySizeLimitAppliesToTheUnencodedKey(APIVersion apiVersion) {
    open(apiVersion);
    String longest = "k".repeat(8192 - key("").size());
    put(longest, "v");
    assertThat(value(longest)).isEqualTo("v");
    assertThat(put(longest + "k", "v", 0).getError()).contains("8193").contains("8192");
  }

  @Test
  void normalPriorityWritesAreRejectedWhileTooManyAreInFlight() {
    store.storage().setWriteLimits(0, 0);
    RawPutRequest request =
        RawPutRequest.newBuilder().setContext(context()).setKey(key("k")).build();
    assertThat(await(raw().put(request)).getRegionError().getServerIsBusy().getReason())
        .isEqualTo("scheduler is busy");
    Context urgent = context().toBuilder().setPriority(CommandPri.High).build();
    assertThat(await(raw().put(request.toBuilder().setContext(urgent).build())))
        .isEqualTo(RawPutResponse.getDefaultInstance());
    store.storage().setWriteLimits(1, 2048);
    for (int i = 0; i < 3; i++) {
      put("k" + i, "finished writes are not counted");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"V1TTL", "V2"})
  void r8EntriesExpire(APIVersion apiVersion) {
    open(apiVersion);
    put("k", "v", 10);
    put("forever", "v");
    assertThat(ttl("k").getTtl()).isEqualTo(10);
    assertThat(ttl("forever").getTtl()).isZero();
    assertThat(ttl("forever").getNotFound()).isFalse();
    store.clock().advanceNanos(TimeUnit.SECONDS.toNanos(9));
    assertThat(ttl("k").getTtl()).isEqualTo(1);
    assertThat(value("k")).isEqualTo("v");
    store.clock().advanceNanos(TimeUnit.SECONDS.toNanos(1));
    assertThat(value("k")).isNull();
    assertThat(ttl("k").getNotFound()).isTrue();
    assertThat(scan(scanOf("a", "z", 9))).containsExactly("forever=v");
    assertThat(scan(scanOf("z", "a", 9).setReverse(true))).containsExactly("forever=v");
    delete("forever");
    assertThat(ttl("forever").getNotFound()).isTrue();
  }

  @Test
  void r9TtlMustBeEnabled() {
    assertThat(put("k", "v", 5).getError()).contains("ttl is not enabled");
    assertThat(value("k")).isNull();
    assertThat(ttl("k").getError()).isNotEmpty();
  }

  @Test
  void r10TtlsOfABatch() {
    open(APIVersion.V1TTL);
    RawBatchPutRequest.Builder request =
        RawBatchPutRequest.newBuilder()
            .setContext(context())
            .addPairs(KvPair.newBuilder().setKey(key("a")).setValue(bytes("1")))
            .addPairs(KvPair.newBuilder().setKey(key("b")).setValue(bytes("2")))
            .addPairs(KvPair.newBuilder().setKey(key("c")).setValue(bytes("3")));
    String error = await(raw().batchPut(request.addTtls(7).addTtls(8).build())).getError();
    assertThat(error).contains("length of ttls");
    assertThat(value("a")).isNull();
    assertThat(await(raw().batchPut(request.clearTtls().addTtls(7).build())).getError()).isEmpty();
    assertThat(ttl("c").getTtl()).isEqualTo(7);
    await(raw().batchPut(request.clearTtls().addAllTtls(List.of(1L, 0L, 3L)).build()));
    assertThat(ttl("a").getTtl()).isEqualTo(1);
    assertThat(ttl("b").getTtl()).isZero();
    assertThat(ttl("c").getTtl()).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r14ChecksumIsTheXorOfTheEntries(APIVersion apiVersion) {
    open(apiVersion);
    put("a", "1");
    put("b", "overwritten");
    put("b", "two");
    put("z", "outside");
    RawChecksumResponse response =
        await(
            raw()
                .checksum(
                    RawChecksumRequest.newBuilder()
                        .setContext(context())
                        .setAlgorithm(ChecksumAlgorithm.Crc64_Xor)
                        .addRanges(KeyRange.newBuilder().setStartKey(key("a")).setEndKey(key("c")))
                        .build()));
    long expected = crc(key("a"), "1") ^ crc(key("b"), "two");
    assertThat(response.getError()).isEmpty();
    assertThat(response.getChecksum()).isEqualTo(expected);
    assertThat(response.getTotalKvs()).isEqualTo(2);
    assertThat(response.getTotalBytes()).isEqualTo(2L * key("a").size() + 4);
  }

  private static long crc(ByteString key, String value) {
    return new Crc64().update(key.toByteArray()).update(value.getBytes()).value();
  }

  @Test
  void r15ColumnFamilies() {
    RawPutRequest.Builder write =
        RawPutRequest.newBuilder().setContext(context()).setKey(key("k")).setValue(bytes("v"));
    await(raw().put(write.setCf("lock").build()));
    RawGetRequest.Builder read = RawGetRequest.newBuilder().setContext(context()).setKey(key("k"));
    assertThat(await(raw().get(read.setCf("lock").build())).getValue()).isEqualTo(bytes("v"));
    assertThat(await(raw().get(read.setCf("default").build())).getNotFound()).isTrue();
    assertThat(await(raw().put(write.setCf("raft").build())).getError()).contains("invalid cf");
    assertThat(await(raw().get(read.setCf("nope").build())).getError()).contains("invalid cf");
    open(APIVersion.V2);
    String error =
        await(raw().get(read.setContext(context()).setKey(key("k")).setCf("default").build()))
            .getError();
    assertThat(error).contains("cf is deprecated");
  }

  @Test
  void r16KeySizes() {
    assertThat(put("k".repeat(8192), "v", 0).getError()).isEmpty();
    assertThat(put("k".repeat(8193), "v", 0).getError()).contains("max key size exceeded");
  }

  @Test
  void r17KeysAndVersionsMustFitTheStore() {
    open(APIVersion.V2);
    RawGetRequest.Builder read = RawGetRequest.newBuilder().setContext(context());
    assertThat(await(raw().get(read.setKey(bytes("xk")).build())).getError())
        .contains("Key mode mismatched");
    RawScanRequest wide = scanOf("", "", 9).setStartKey(bytes("r")).setEndKey(bytes("x")).build();
    assertThat(await(raw().scan(wide)).getKvs(0).getError().getAbort())
        .contains("Key mode mismatched");
    RawScanRequest whole = scanOf("", "", 9).setStartKey(bytes("r")).setEndKey(bytes("s")).build();
    assertThat(await(raw().scan(whole)).getKvsList()).isEmpty();
    Context old = context().toBuilder().setApiVersion(APIVersion.V1).build();
    assertThat(await(raw().get(read.setContext(old).setKey(key("k")).build())).getError())
        .contains("Api version in request does not match");
  }

  @Test
  void r18KeysOfOtherRegionsAreRejected() {
    store.close();
    store = new TestStorage(APIVersion.V1, "b".getBytes(), "m".getBytes());
    assertThat(get("a").getRegionError().hasKeyNotInRegion()).isTrue();
    assertThat(put("z", "v", 0).getRegionError().hasKeyNotInRegion()).isTrue();
    assertThat(await(raw().scan(scanOf("a", "c", 9).build())).getRegionError().hasKeyNotInRegion())
        .isTrue();
    put("l", "last");
    assertThat(scan(scanOf("b", "z", 9))).containsExactly("l=last");
    Context unknown = context().toBuilder().setRegionId(77).build();
    RawGetRequest request = RawGetRequest.newBuilder().setContext(unknown).setKey(key("c")).build();
    assertThat(await(raw().get(request)).getRegionError().hasRegionNotFound()).isTrue();
  }

  @Test
  void rawWritesOfVersion2WaitForMaxTs() {
    open(APIVersion.V2);
    store.raftKv().setMaxTsSynced(false);
    assertThat(put("k", "v", 0).getRegionError().hasMaxTimestampNotSynced()).isTrue();
    store.raftKv().setMaxTsSynced(true);
    put("k", "v");
    assertThat(value("k")).isEqualTo("v");
  }

  @Test
  void checksumVectors() {
    assertThat(new Crc64().update("123456789".getBytes()).value()).isEqualTo(0x995DC9BBDF1939FAL);
    byte[] data = new byte[1000];
    Arrays.fill(data, (byte) 7);
    long whole = new Crc64().update(data).value();
    long parts =
        new Crc64()
            .update(Arrays.copyOf(data, 3))
            .update(Arrays.copyOfRange(data, 3, 1000))
            .value();
    assertThat(parts).isEqualTo(whole);
  }
}
