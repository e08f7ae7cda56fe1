package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.txn.testing.SingleEngineKv;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Scans of raw keys, in every API version. */
class RawScanTest extends RawKvCases {
  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r4ScansInBothDirectionsWithLimits(APIVersion apiVersion) {
    open(apiVersion);
    for (String name : List.of("a", "b", "c", "d")) {
      put(name, "old");
      put(name, name);
    }
    put("bb", "gone");
    delete("bb");
    assertThat(scan(scanOf("a", "d", 2))).containsExactly("a=a", "b=b");
    assertThat(scan(scanOf("b", "d", 9))).containsExactly("b=b", "c=c");
    assertThat(scan(scanOf("d", "a", 2).setReverse(true))).containsExactly("c=c", "b=b");
    assertThat(scan(scanOf("d", "b", 9).setReverse(true))).containsExactly("c=c", "b=b");
    assertThat(scan(scanOf("a", "d", 0))).isEmpty();
    assertThat(scan(scanOf("d", "a", 0).setReverse(true))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r5KeyOnlyScansHaveNoValues(APIVersion apiVersion) {
    open(apiVersion);
    put("a", "1");
    put("b", "2");
    assertThat(scan(scanOf("a", "z", 9).setKeyOnly(true))).containsExactly("a=", "b=");
  }

  @Test
  void scansWithoutAnEndReachTheEndOfTheRegion() {
    put("a", "1");
    put("b", "2");
    assertThat(scan(scanOf("", "", 9))).containsExactly("a=1", "b=2");
    assertThat(scan(scanOf("", "", 9).setReverse(true))).containsExactly("b=2", "a=1");
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r6BatchScan(APIVersion apiVersion) {
    open(apiVersion);
    for (String name : List.of("a", "b", "c", "d")) {
      put(name, name);
    }
    RawBatchScanRequest.Builder request =
        RawBatchScanRequest.newBuilder()
            .setContext(context())
            .addRanges(KeyRange.newBuilder().setStartKey(key("a")))
            .addRanges(KeyRange.newBuilder().setStartKey(key("c")).setEndKey(key("z")))
            .setEachLimit(1);
    assertThat(asStrings(await(raw().batchScan(request.build())).getKvsList()))
        .containsExactly("a=a", "c=c");
    request.setReverse(true);
    List<KvPair> errorPairs = await(raw().batchScan(request.build())).getKvsList();
    assertThat(errorPairs).hasSize(1);
    assertThat(errorPairs.getFirst().getError().getAbort()).contains("Invalid KeyRanges");
  }

  /** Clients send such ranges if they repeat a range or have a stale end key for the region. */
  @Test
  void r6BatchScanOfRangesWithoutEnds() {
    put("a", "1");
    put("b", "2");
    KeyRange everything = KeyRange.getDefaultInstance();
    RawBatchScanRequest.Builder request =
        RawBatchScanRequest.newBuilder()
            .setContext(context())
            .addRanges(everything)
            .addRanges(everything)
            .setEachLimit(9);
    assertThat(asStrings(await(raw().batchScan(request.build())).getKvsList()))
        .containsExactly("a=1", "b=2", "a=1", "b=2");
  }

  @Test
  void r6BatchScanChecksTheRegionBeforeTheRanges() {
    RawBatchScanRequest request =
        RawBatchScanRequest.newBuilder()
            .setContext(context().toBuilder().setRegionId(SingleEngineKv.REGION_ID + 1))
            .addRanges(KeyRange.newBuilder().setStartKey(key("k")).setEndKey(key("k")))
            .setEachLimit(9)
            .build();
    assertThat(await(raw().batchScan(request)).getRegionError().hasRegionNotFound()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V2"})
  void aLimitIsUnsigned(APIVersion apiVersion) {
    open(apiVersion);
    List.of("a", "b").forEach(name -> put(name, name));
    assertThat(scan(scanOf("a", "z", -1))).containsExactly("a=a", "b=b");
    assertThat(scan(scanOf("z", "a", -1).setReverse(true))).containsExactly("b=b", "a=a");
  }
}
