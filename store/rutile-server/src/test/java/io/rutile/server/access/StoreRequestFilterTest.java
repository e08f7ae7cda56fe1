package io.rutile.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.accesspb.Grant;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.accesspb.Rule;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.access.AccessDeniedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoreRequestFilterTest {
  private static final Map<Long, Region> REGIONS =
      Map.of(1L, region("", "b"), 2L, region("b", "e"), 3L, region("e", ""));

  private static final long TSO_MILLIS = 4_000_000_000_000L;

  private final Clock clock = Clock.system();
  private final List<Long> resolved = new ArrayList<>();
  private final Transactions transactions =
      new Transactions() {
        @Override
        public long tsoMillis() {
          return TSO_MILLIS;
        }

        @Override
        public void resolve(ByteString primary, long startTs) {
          resolved.add(startTs);
        }
      };
  private final AccessControl control =
      new AccessControl(
          clock, new StoreRequestFilter(transactions, id -> Optional.ofNullable(REGIONS.get(id))));

  @BeforeEach
  void loadPolicy() {
    control.update(
        Policy.newBuilder()
            .setEnabled(true)
            .addRules(rule("reader", false, "c/"))
            .addRules(rule("writer", true, "c/", "d/"))
            .addRules(rule("other", true, "f/"))
            .build());
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # region, reverse, start, end, narrowed start, narrowed end
          2, false, c/1, c/5, c/1, c/5
          2, false, c/1, '',  c/1, c0
          2, false, b,   e,   c/,  c0
          2, true,  e,   b,   c0,  c/
          2, true,  c/5, '',  c/5, c/
          # A client that passes through regions without readable keys.
          3, false, e,   '',  e,   e
          1, true,  b,   '',  b,   b
          3, true,  '',  e,   e,   e
          1, false, a,   '',  a,   a
          # The store reports the unknown region, and the client tries again.
          9, false, f,   g,   f,   f
          """)
  void scansAreNarrowedToReadableKeys(
      long region, boolean reverse, String start, String end, String newStart, String newEnd) {
    assertThat(confine("reader", scan(region, reverse, start, end)))
        .isEqualTo(scan(region, reverse, newStart, newEnd));
  }

  @Test
  void scanOfOnlyAnotherTenantsKeysIsDenied() {
    assertDenied("reader", scan(3, false, "f/", "f0"), "may not read the range");
    assertDenied("reader", scan(3, true, "f0", "f/"), "may not read the range");
  }

  @Test
  void scanAcrossTwoGrantsIsDeniedNotTruncated() {
    assertDenied("writer", scan(2, false, "b", "e"), "scan them one by one");
  }

  @Test
  void rangeDeletionsAreNeverNarrowed() {
    RawDeleteRangeRequest unbounded =
        RawDeleteRangeRequest.newBuilder().setStartKey(key("c/")).build();
    assertDenied("writer", unbounded, "may not write the range [632F, +inf)");
    assertDenied("writer", unbounded.toBuilder().setEndKey(key("d0")).build(), "may not write");
  }

  @Test
  void readOnlyTenantCannotWrite() {
    assertDenied(
        "reader", RawPutRequest.newBuilder().setKey(key("c/1")).build(), "may not write key");
  }

  @Test
  void denialMessageTruncatesALongKey() {
    RawPutRequest put = RawPutRequest.newBuilder().setKey(key("z".repeat(100_000))).build();
    assertDenied("writer", put, " key " + "7A".repeat(64) + "...");
  }

  @Test
  void txnStatusBroadcastsFromATenantAreDropped() {
    BroadcastTxnStatusRequest.Builder hint = BroadcastTxnStatusRequest.newBuilder();
    hint.addTxnStatusBuilder().setStartTs(1).setCommitTs(2);
    assertThat(confine("writer", hint.build()).getTxnStatusList()).isEmpty();
  }

  @Test
  void aReaderChecksTransactionsOfItsWritersButCannotExpireThem() {
    CheckTxnStatusRequest check =
        CheckTxnStatusRequest.newBuilder()
            .setPrimaryKey(key("d/1"))
            .setCurrentTs(TimeStamp.MAX)
            .build();
    assertThat(confine("writer", check)).isEqualTo(check);

    CheckTxnStatusRequest confined = confine("reader", check);
    assertThat(confined.getVerifyIsPrimary()).isTrue();
    assertThat(TimeStamp.physicalMillis(confined.getCurrentTs())).isEqualTo(TSO_MILLIS);
    assertThat(confine("reader", check.toBuilder().setForceSyncCommit(true).build()))
        .isEqualTo(confined);
    assertThat(resolved).containsExactly(check.getLockTs());
    assertDenied("other", check, "may not check the transaction");
  }

  @Test
  void readerCannotAbortARecentTransactionOnUnreadableKeys() {
    long recent = TimeStamp.compose(TSO_MILLIS - 1_000, 0);
    long expired = TimeStamp.compose(TSO_MILLIS - 3_000, 0);
    var secondaries = CheckSecondaryLocksRequest.newBuilder().addKeys(key("d/1"));
    assertDenied("reader", secondaries.setStartVersion(recent).build(), "may not abort");
    assertThat(confine("writer", secondaries.build())).isEqualTo(secondaries.build());
    assertThat(confine("reader", secondaries.setStartVersion(expired).build()))
        .isEqualTo(secondaries.build());

    var status =
        CheckTxnStatusRequest.newBuilder().setPrimaryKey(key("d/1")).setRollbackIfNotExist(true);
    assertThat(confine("reader", status.setLockTs(recent).build()).getRollbackIfNotExist())
        .isFalse();
    assertThat(confine("reader", status.setLockTs(expired).build()).getRollbackIfNotExist())
        .isTrue();
  }

  @Test
  void readerCannotPushMinCommitTsIntoTheFuture() {
    long present = TimeStamp.compose(TSO_MILLIS + 100, 0);
    long future = TimeStamp.compose(TSO_MILLIS + 50_000, 0);
    var status = CheckTxnStatusRequest.newBuilder().setPrimaryKey(key("d/1"));
    assertThat(confine("reader", status.setCallerStartTs(present).build()).getCallerStartTs())
        .isEqualTo(present);
    assertThat(confine("reader", status.setCallerStartTs(future).build()).getCallerStartTs())
        .isZero();
  }

  private <Q extends Message> Q confine(String tenant, Q request) {
    return control.caller(List.of(tenant)).confine(request);
  }

  private void assertDenied(String tenant, Message request, String message) {
    assertThatThrownBy(() -> confine(tenant, request))
        .isInstanceOf(AccessDeniedException.class)
        .hasMessageContaining(message);
  }

  private static ScanRequest scan(long region, boolean reverse, String start, String end) {
    return ScanRequest.newBuilder()
        .setContext(Context.newBuilder().setRegionId(region))
        .setReverse(reverse)
        .setStartKey(key(start))
        .setEndKey(key(end))
        .build();
  }

  private static Rule rule(String name, boolean write, String... prefixes) {
    Rule.Builder rule = Rule.newBuilder().setName(name);
    for (String prefix : prefixes) {
      rule.addGrants(Grant.newBuilder().setWrite(write).setPrefix(key(prefix)));
    }
    return rule.build();
  }

  private static Region region(String start, String end) {
    return Region.newBuilder().setStartKey(boundary(start)).setEndKey(boundary(end)).build();
  }

  private static ByteString boundary(String key) {
    return key.isEmpty()
        ? ByteString.EMPTY
        : ByteString.copyFrom(KeyCodec.encode(key(key).toByteArray()));
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
